#include "pki/handover.h"

#include "pki/files/file.h"

#include <memory>
#include <system_error>

namespace quorumor {
namespace {

namespace fs = std::filesystem;

class StagedFile {
 public:
  explicit StagedFile(fs::path place)
      : place_(std::move(place)), staged_(place_.parent_path() / ("." + place_.filename().string() + ".new")) {}
  StagedFile(const StagedFile&) = delete;
  StagedFile& operator=(const StagedFile&) = delete;
  ~StagedFile() {
    std::error_code ignored;
    if (is_staged_) fs::remove(staged_, ignored);
  }

  // A failure speaks of the place that the operator named.
  Fallible<void> stage(Bytes content, Privacy privacy) {
    BOOST_OUTCOME_TRYV(check_names_file(place_));
    remove_leftovers(folder_of(place_), staged_.filename().string());  // of a process that was killed while it wrote
    auto written = write_file_atomically(staged_, content, privacy);
    is_staged_ = written.has_value();
    if (written) return success();
    std::string message = written.error().message;
    const auto at = message.find(staged_.string());
    if (at != std::string::npos) message.replace(at, staged_.string().size(), place_.string());
    return fail(message);
  }

  Fallible<void> put_in_place() {
    std::error_code error;
    fs::rename(staged_, place_, error);
    if (error) return fail("cannot write " + place_.string() + ": " + error.message());
    is_staged_ = false;
    // It is there, and a crash of the machine at worst takes it back to a command that completes it.
    static_cast<void>(sync_folder(folder_of(place_)));
    return success();
  }

 private:
  fs::path place_, staged_;
  bool is_staged_ = false;
};

}  // namespace

Fallible<void> check_names_file(const fs::path& place) {
  BOOST_OUTCOME_TRYV(check_may_create(place));
  std::error_code ignored;
  if (place.has_filename() && !fs::is_directory(place, ignored)) return success();
  return fail("cannot write " + place.string() + ": it is a directory; name a file in it");
}

Fallible<Finish> stage_file(const fs::path& place, Bytes content, Privacy privacy) {
  const auto file = std::make_shared<StagedFile>(place);
  BOOST_OUTCOME_TRYV(file->stage(content, privacy));
  return Finish([file] { return file->put_in_place(); });
}

Fallible<Finish> stage_carried(const CarriedOut& out, std::string_view kind, Bytes record, Privacy privacy) {
  if (!out.is_standard())
    return stage_file(out.place, out.text ? as_bytes(to_text_block(kind, record)) : record, privacy);
  return Finish([text = to_text_block(kind, record)] { return write_standard_output(as_bytes(text)); });
}

}  // namespace quorumor
