#include "agent/process/child_process.h"

#include "agent/process/guard_start.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace quorumor {
namespace {

// The whole input in memory, so that a program that does not read it blocks nobody.
Fallible<Descriptor> input_file(std::string_view input) {
  Descriptor file(::memfd_create("handler-input", MFD_CLOEXEC));
  while (file.get() >= 0 && !input.empty()) {
    const ssize_t written = ::write(file.get(), input.data(), input.size());
    if (written <= 0) break;
    input.remove_prefix(static_cast<std::size_t>(written));
  }
  if (file.get() < 0 || !input.empty() || ::lseek(file.get(), 0, SEEK_SET) != 0) {
    return fail(std::string("no memory for its input: ") + std::strerror(errno));
  }
  return file;
}

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));  // NOLINT: POSIX takes no const
  out.push_back(nullptr);
  return out;
}

std::vector<std::string> joined_environment(const std::vector<std::string>& own) {
  std::vector<std::string> out = own;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view name = std::string_view(*entry).substr(0, std::string_view(*entry).find('='));
    const auto is_same = [name](const std::string& e) { return std::string_view(e).substr(0, e.find('=')) == name; };
    if (std::none_of(own.begin(), own.end(), is_same)) out.emplace_back(*entry);
  }
  return out;
}

Failure cannot_start(int error) { return fail(std::string("cannot start: ") + std::strerror(error)); }

}  // namespace

ChildProcess::Started ChildProcess::start(const Launch& launch, std::string_view input) {
  BOOST_OUTCOME_TRY(const Descriptor file, input_file(input));
  return spawn(launch, file);
}

ChildProcess::Started ChildProcess::start_attached(const Launch& launch) { return spawn(launch, Descriptor()); }

Fallible<Descriptor> ChildProcess::Pipe::open() {
  int ends[2] = {-1, -1};
  if (::pipe2(ends, O_CLOEXEC) != 0) return cannot_start(errno);
  read_end = Descriptor(ends[0]);
  ::fcntl(read_end.get(), F_SETFL, O_NONBLOCK);
  return Descriptor(ends[1]);
}

ChildProcess::Started ChildProcess::spawn(const Launch& launch, const Descriptor& input) {
  int sockets[2] = {-1, -1};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) return cannot_start(errno);
  Descriptor socket(sockets[0]);
  const Descriptor guards_socket(sockets[1]);
  Pipe output_pipe{ProgramOutput(launch.is_answer)}, errors_pipe{ProgramOutput(launch.is_answer)};
  Descriptor output, errors;
  if (input.is_open()) {
    BOOST_OUTCOME_TRY(output, output_pipe.open());
  }
  if (input.is_open() && launch.splits_errors) {
    BOOST_OUTCOME_TRY(errors, errors_pipe.open());
  }
  const std::vector<std::string> variables = joined_environment(launch.environment);
  const std::vector<char*> command = pointers_to(launch.command), environment = pointers_to(variables);
  const GuardPlan plan{command.data(), launch.deadlines, launch.keeps_background_jobs, !input.is_open(),
                       guards_socket.get()};
  const pid_t guard =
      start_guard(plan, environment.data(), input.get(), output.get(), (errors.is_open() ? errors : output).get());
  if (guard < 0) return cannot_start(errno);
  std::unique_ptr<ChildProcess> out(new ChildProcess(std::move(output_pipe), std::move(errors_pipe)));
  out->guard_ = guard;
  out->socket_ = std::move(socket);
  return out;
}

// A program in a broken file system may not die at all.
ChildProcess::~ChildProcess() {
  constexpr std::chrono::milliseconds kLook{100}, kKillPatience{500};
  stop();
  while (!state_.has_ended && !state_.is_stuck && boot_time() < kill_ + kKillPatience) update(kLook);
}

void ChildProcess::send(const GuardRequest& request) const noexcept {
  static_cast<void>(::send(socket_.get(), &request, sizeof request, MSG_DONTWAIT | MSG_NOSIGNAL));
}

void ChildProcess::renew(const Deadlines& deadlines) const noexcept { send({GuardRequest::Kind::renew, 0, deadlines}); }

void ChildProcess::signal(int number) const noexcept { send({GuardRequest::Kind::signal, number}); }

// waitid finds only children, so the id cannot belong to an unrelated process by now.
void ChildProcess::resume_guard() const noexcept {
  siginfo_t paused{};
  const int error = ::waitid(P_PID, static_cast<id_t>(guard_), &paused, WSTOPPED | WNOHANG);
  if (error == 0 && paused.si_pid == guard_) ::kill(guard_, SIGCONT);
}

void ChildProcess::stop(BootTime kill) noexcept {
  kill_ = std::min(kill_, kill);
  send({GuardRequest::Kind::stop, 0, {.kill = kill}});
}

std::array<pollfd, 3> ChildProcess::sources() const noexcept {
  return {{{socket_.get(), POLLIN, 0}, output_.source(), errors_.source()}};
}

const ChildState& ChildProcess::update(std::chrono::milliseconds patience) {
  if (state_.has_ended) return state_;
  auto watched = sources();
  if (patience.count() > 0) ::poll(watched.data(), watched.size(), static_cast<int>(patience.count()));
  receive();
  for (Pipe* const pipe : {&output_, &errors_}) {  // second, so that a status comes with the program's last output
    if (pipe->has_writer()) pipe->content.read_from(pipe->read_end.get());
  }
  return state_;
}

void ChildProcess::receive() {
  while (!state_.has_ended) {
    ChildState news;
    const ssize_t size = ::recv(socket_.get(), &news, sizeof news, MSG_DONTWAIT);
    // A guard that ends with unread requests causes one ECONNRESET, ahead of its own last packets.
    if (size < 0 && errno == ECONNRESET) continue;
    if (size < 0) return;
    if (size == 0) {
      state_.has_ended = true;
      state_.status = state_.status.value_or(SIGKILL);
    } else {
      news.start_error = std::max(news.start_error, state_.start_error);  // the program's own process reports it
      has_last_packet_ = std::exchange(news.has_ended, false);            // the end counts once the guard has exited
      state_ = news;
    }
  }
  int status = 0;
  ::waitpid(guard_, &status, 0);
  // Only the dynamic loader exits with 127: an upgrade has removed a library of this release.
  if (WIFEXITED(status) && WEXITSTATUS(status) == 127) {
    state_ = {.status = status, .start_error = ELIBACC, .has_ended = true};
    has_last_packet_ = true;
  }
}

int ChildProcess::exit_code() const noexcept {
  const int status = state_.status.value_or(0);
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

std::string ChildProcess::ending() const {
  const int status = state_.status.value_or(0);
  if (state_.start_error != 0) return cannot_start(state_.start_error).message;
  if (WIFSIGNALED(status)) return "ended by signal " + std::to_string(WTERMSIG(status));
  return "exit code " + std::to_string(WEXITSTATUS(status));
}

Fallible<void> ChildProcess::detach_output() {
  BOOST_OUTCOME_TRYV(detach(output_));
  return detach(errors_);
}

Fallible<void> ChildProcess::detach(Pipe& pipe) {
  if (!pipe.has_writer()) return success();
  const Descriptor read_end = std::move(pipe.read_end);
  ::fcntl(read_end.get(), F_SETFL, 0);  // blocking again
  const Launch launch{.command = {"/bin/sh", "-c", "exec 3<&0 >/dev/null 2>&1; cd /; command -p cat <&3 &"},
                      .keeps_background_jobs = true};
  BOOST_OUTCOME_TRY(const auto shell, spawn(launch, read_end));
  while (!shell->update(kStopGrace).has_ended) {
  }
  if (shell->exit_code() != 0) return fail("/bin/sh: " + shell->ending());
  return success();
}

}  // namespace quorumor
