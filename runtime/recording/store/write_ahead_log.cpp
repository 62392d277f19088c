// Preserves the uncommitted events of a recording in case the process is
// killed. This log is separate from SQLite's. It alternates between two files,
// which are never synced: the operating system keeps them when the process
// dies. An event is logged when it begins and again when it ends.
// `recover_recording` appends the logged rows to the recording of a killed
// process, before that is merged or reopened.

#include "runtime/recording/store/write_ahead_log.hpp"

#include "messages/base/checksums.hpp"
#include "messages/base/errors.hpp"
#include "messages/base/files.hpp"
#include "messages/base/safe_paths.hpp"
#include "runtime/recording/format/recording_file.hpp"
#include "runtime/recording/store/recording_writer.hpp"

#include <algorithm>
#include <cstring>
#include <map>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace caps {

namespace {

namespace fs = std::filesystem;

// Record layout: a header with the size and checksum of the body, then the
// body, which holds the row kind and the columns.

enum class record_kind : char { event = 'e', payload = 'p', note = 'n' };

struct wal_record_header {
  uint64_t size = 0;
  uint64_t digest = 0;
};

uint64_t digest_of(std::string_view bytes) {
  return checksum(std::as_bytes(std::span{bytes}));
}

/// Encodes one record of the log. `done` fills in the header.
class record_writer {
public:
  explicit record_writer(record_kind kind) {
    bytes_.reserve(320); // enough for an event
    bytes_.resize(sizeof(wal_record_header));
    bytes_ += static_cast<char>(kind);
  }

  template <class T>
  record_writer& operator<<(const T& value) {
    static_assert(std::is_arithmetic_v<T>);
    bytes_.append(reinterpret_cast<const char*>(&value), sizeof value);
    return *this;
  }

  template <class T>
  record_writer& operator<<(const std::optional<T>& value) {
    return *this << value.has_value() << value.value_or(T{});
  }

  record_writer& operator<<(const std::string& value) {
    *this << value.size();
    bytes_ += value;
    return *this;
  }

  const std::string& done() {
    auto content = std::string_view{bytes_}.substr(sizeof(wal_record_header));
    wal_record_header head{content.size(), digest_of(content)};
    std::memcpy(bytes_.data(), &head, sizeof head);
    return bytes_;
  }

private:
  std::string bytes_;
};

/// Decodes a record. Its checksum has been verified, so this program is assumed
/// to have written it.
class record_reader {
public:
  explicit record_reader(std::string_view bytes) : rest_(bytes) {}

  template <class T>
  record_reader& operator>>(T& value) {
    static_assert(std::is_arithmetic_v<T>);
    std::memcpy(&value, take(sizeof value).data(), sizeof value);
    return *this;
  }

  record_reader& operator>>(bool& value) {
    value = take(sizeof value)[0] != 0;
    return *this;
  }

  template <class T>
  record_reader& operator>>(std::optional<T>& target) {
    bool has_value = false;
    T value{};
    *this >> has_value >> value;
    target = has_value ? std::optional{value} : std::nullopt;
    return *this;
  }

  record_reader& operator>>(std::string& text) {
    size_t size = 0;
    *this >> size;
    text = take(size);
    return *this;
  }

private:
  std::string_view take(size_t size) {
    if (size > rest_.size())
      throw data_error("truncated record in the write-ahead log");
    auto result = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return result;
  }

  std::string_view rest_;
};

/// The rows recovered from the log of a killed process.
struct recovered_rows {
  struct payload {
    node_id node = no_node;
    std::string bytes;
  };

  /// Keyed by sequence number.
  std::map<int64_t, event_row> events;
  std::map<int64_t, payload> payloads;
  std::vector<note_row> notes;

  void read(record_kind kind, record_reader in) {
    if (kind == record_kind::event) {
      event_row event;
      with_columns(event, [&](auto&... column) { (in >> ... >> column); });
      // An event's end record supersedes its begin record.
      auto& entry = events[event.sequence];
      if (!is_incomplete(event) || entry.sequence == 0)
        entry = std::move(event);
    } else if (kind == record_kind::payload) {
      int64_t sequence = 0;
      payload stored;
      in >> sequence >> stored.node >> stored.bytes;
      payloads[sequence] = std::move(stored);
    } else if (kind == record_kind::note) {
      note_row note;
      in >> note.sequence >> note.time >> note.node >> note.failure
        >> note.text;
      notes.push_back(std::move(note));
    }
  }
};

/// Reads one log file up to its first incomplete or corrupt record. The process
/// may have been killed in the middle of a write.
void read_records(std::string_view rest, recovered_rows& to) {
  wal_record_header head;
  while (rest.size() > sizeof head) {
    std::memcpy(&head, rest.data(), sizeof head);
    rest.remove_prefix(sizeof head);
    if (head.size == 0 || head.size > rest.size())
      return;
    auto content = rest.substr(0, head.size);
    rest.remove_prefix(head.size);
    if (digest_of(content) != head.digest)
      return;
    to.read(static_cast<record_kind>(content[0]),
            record_reader{content.substr(1)});
  }
}

/// Appends the recovered events that the recording lacks, with their payloads
/// and notes. Stops at the first gap in the event numbers.
void add_to(recording_writer& writer, const recovered_rows& recovered) {
  auto before = writer.events();
  for (auto next = recovered.events.find(before + 1);
       next != recovered.events.end() && next->first == writer.events() + 1;
       ++next) {
    writer.add(next->second);
    if (auto content = recovered.payloads.find(next->first);
        content != recovered.payloads.end())
      writer.add_payload(next->first, content->second.node,
                         std::as_bytes(std::span{content->second.bytes}));
  }
  for (const auto& note : recovered.notes)
    if (note.sequence > before && note.sequence <= writer.events())
      writer.add(note);
  writer.commit();
}

} // namespace

write_ahead_log::write_ahead_log(const fs::path& recording) {
  for (size_t i = 0; i < segments_.size(); ++i) {
    auto& segment = segments_[i];
    segment.path = recording.string() + write_ahead_log_suffixes[i];
    segment.file = unique_fd{create_file(segment.path, O_APPEND)};
  }
  if (!segments_[0].file || !segments_[1].file)
    give_up();
}

write_ahead_log::~write_ahead_log() {
  give_up();
}

void write_ahead_log::add(const event_row& event) {
  record_writer record{record_kind::event};
  with_columns(event,
               [&](const auto&... column) { (record << ... << column); });
  put(record.done(), event.sequence);
}

void write_ahead_log::add_payload(int64_t sequence, node_id node,
                                  std::span<const char> bytes) {
  record_writer record{record_kind::payload};
  record << sequence << node << std::string{bytes.data(), bytes.size()};
  put(record.done(), sequence);
}

void write_ahead_log::add(const note_row& note) {
  record_writer record{record_kind::note};
  record << note.sequence << note.time << note.node << note.failure
         << note.text;
  put(record.done(), note.sequence);
}

void write_ahead_log::put(const std::string& record, int64_t sequence) {
  std::lock_guard lock{mutex_};
  auto& segment = segments_[current_];
  if (!segment.file)
    return;
  segment.last = std::max(segment.last, sequence);
  if (::write(segment.file.get(), record.data(), record.size())
      != static_cast<ssize_t>(record.size()))
    give_up();
}

void write_ahead_log::forget(int64_t sequence) {
  std::lock_guard lock{mutex_};
  // The active file may hold uncommitted events. Once all events in the other
  // file are committed, empty that file and switch to it.
  auto other = 1 - current_;
  auto& segment = segments_[other];
  if (!segment.file || segment.last > sequence)
    return;
  if (::ftruncate(segment.file.get(), 0) != 0) {
    give_up();
    return;
  }
  segment.last = 0;
  current_ = other;
}

void write_ahead_log::discard() {
  std::lock_guard lock{mutex_};
  give_up();
}

/// Disables the log and deletes its files. The run continues without it.
void write_ahead_log::give_up() {
  for (auto& segment : segments_) {
    segment.file = {};
    std::error_code gone;
    pinned_directory folder{segment.path.parent_path()};
    fs::remove(folder / segment.path.filename(), gone);
  }
}

void recover_recording(const fs::path& recording) {
  recovered_rows all;
  std::vector<fs::path> read;
  for (auto ending : write_ahead_log_suffixes) {
    fs::path path = recording.string() + ending;
    if (!fs::exists(path))
      continue;
    read_records(text_of_file(path), all);
    read.push_back(std::move(path));
  }
  if (read.empty())
    return;
  recording_file{recording}; // validates the untrusted file
  recording_writer writer{recording};
  add_to(writer, all);
  for (const auto& log_file : read)
    fs::remove(log_file);
}

} // namespace caps
