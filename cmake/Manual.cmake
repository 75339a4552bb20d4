# cmake -DOUT=<directory> -DPROGRAMS=<list> [-DEMULATOR=<program>] -P Manual.cmake
# Runs each program to write its man pages to OUT/man, and its completions to OUT/share in the layout of /usr/share.
file(REMOVE_RECURSE ${OUT})
foreach(program IN LISTS PROGRAMS)
  get_filename_component(name ${program} NAME)
  execute_process(COMMAND ${EMULATOR} ${program} man-pages ${OUT}/man COMMAND_ERROR_IS_FATAL ANY)
  set(shells bash zsh fish)
  set(files bash-completion/completions/${name} zsh/site-functions/_${name} fish/vendor_completions.d/${name}.fish)
  foreach(shell file IN ZIP_LISTS shells files)
    execute_process(COMMAND ${EMULATOR} ${program} completion ${shell} OUTPUT_VARIABLE script COMMAND_ERROR_IS_FATAL ANY)
    file(WRITE ${OUT}/share/${file} "${script}")
  endforeach()
endforeach()
file(TOUCH ${OUT}.stamp)
