// The rendered file, and the hidden files in its directory:
//
//   .NAME.lock     keeps a second `render` away
//   .NAME.new      the next content, while it is tested; a rename then puts it in place
//   .NAME.pending  exists from before that rename until --exec has succeeded, so that a restart runs the command again
//   .quorumor-exec is locked while --exec runs, so that the files of one directory never reload their reader at once
#pragma once

#include "base/failure.h"
#include "pki/files/file.h"

#include <chrono>
#include <filesystem>
#include <string_view>
#include <utility>

namespace quorumor::render {

class OutputFile {
 public:
  // Waits for `patience` if another process renders the file.
  static Fallible<OutputFile> open(const std::filesystem::path& path, std::chrono::seconds patience = {});

  const std::filesystem::path& path() const noexcept { return path_; }
  std::filesystem::path staged_path() const { return beside(path_, "new"); }

  bool holds(std::string_view content) const;
  // Writes .NAME.new, with the owner, group, mode, ACL and security label of the present file.
  Fallible<void> stage(std::string_view content) const;
  void discard() const;
  // Requires: `stage` has succeeded.
  Fallible<void> commit() const;

  bool is_pending() const { return may_exist(beside(path_, "pending")); }
  Fallible<void> set_pending() const;
  Fallible<void> clear_pending() const;
  // Waits for the lock of --exec, and holds it until the result is closed. Only warns if it cannot be used.
  Descriptor await_turn() const;

 private:
  OutputFile(std::filesystem::path path, FileLock lock) : path_(std::move(path)), lock_(std::move(lock)) {}
  static std::filesystem::path beside(const std::filesystem::path& path, const char* suffix);

  std::filesystem::path path_;
  FileLock lock_;
};

}  // namespace quorumor::render
