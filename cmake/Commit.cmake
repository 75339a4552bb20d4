# cmake -DSOURCE=<checkout> -DOUT=<file> -P Commit.cmake
# Writes the definition of build_commit(). Every build runs this script, and the file changes only when the commit does.
cmake_minimum_required(VERSION 4.4)
set(commit "$Format:%h$")  # `git archive` fills this in; see .gitattributes
if(EXISTS "${SOURCE}/.git")
  execute_process(COMMAND git -C "${SOURCE}" rev-parse --short=8 HEAD
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  # `scripts/test --record` writes this file, and must not relink a program that its tests are running.
  execute_process(COMMAND git --no-optional-locks -C "${SOURCE}" status --porcelain --untracked-files=no
    -- ":!tests/release_record.txt" OUTPUT_VARIABLE changes ERROR_QUIET)
endif()
if(NOT commit MATCHES "^[0-9a-f]+$")
  set(commit unknown)
elseif(changes)
  string(APPEND commit -dirty)
endif()
file(CONFIGURE OUTPUT "${OUT}" @ONLY
  CONTENT "namespace quorumor {\nconst char* build_commit() noexcept { return \"@commit@\"; }\n}\n")
