#include "runtime/recording/event_page.hpp"

#include "runtime/run_file/schema.hpp"

#include <fmt/format.h>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <memory>
#include <new>

#include <endian.h>

namespace caps {

namespace {

// The largest there is.
constexpr size_t page_size = 65536;

/// Of a page that holds rows: its kind, the first free block, the number of
/// rows, the first byte of their content, free bytes between them. Where each
/// row begins comes next.
constexpr size_t page_head = 8;
constexpr unsigned char page_of_rows = 13;
constexpr size_t rows_at = 3;
constexpr size_t begin_at = 5;

/// Longer than all names of types of messages.
constexpr size_t text_max = 4096;

void put_16(unsigned char* to, size_t x) {
  auto value = htobe16(static_cast<uint16_t>(x));
  std::memcpy(to, &value, sizeof value);
}

/// Seven bits in each byte, the highest first; `x` has no more than eight times
/// as many.
unsigned char* put_varint(unsigned char* to, uint64_t x) {
  constexpr uint64_t low = 0x7f;
  constexpr unsigned char more = 0x80;
  auto groups = (std::bit_width(x | 1) + 6) / 7;
  for (auto i = groups - 1; i > 0; --i)
    *to++ = static_cast<unsigned char>((x >> (7 * i) & low) | more);
  *to++ = static_cast<unsigned char>(x & low);
  return to;
}

/// The columns of a row: their types, then their values.
class packed_row {
public:
  /// Lies apart, so that writing a byte cannot change where the next one goes:
  /// that stays in a register.
  struct room {
    static constexpr size_t columns_max = 32;

    std::array<unsigned char, columns_max> types;
    std::array<unsigned char, columns_max * sizeof(int64_t) + text_max> values;
  };

  explicit packed_row(room& in) : room_(in) {}

  void add(node_id x) { add(int64_t{x}); }

  void add(int64_t x) {
    // By the bytes that the value needs: those it gets, and its type.
    static constexpr std::array<uint8_t, 9> bytes{0, 1, 2, 3, 4, 6, 6, 8, 8};
    static constexpr std::array<uint8_t, 9> types{0, 1, 2, 3, 4, 5, 5, 6, 6};
    constexpr unsigned char zero = 8; // and after it, one
    if (x == 0 || x == 1) {
      *type_++ = static_cast<unsigned char>(zero + x);
      return;
    }
    auto needed = static_cast<size_t>(
      std::bit_width(static_cast<uint64_t>(x < 0 ? ~x : x)) / 8 + 1);
    *type_++ = types[needed];
    put_high(static_cast<uint64_t>(x) << (64 - 8 * bytes[needed]));
    value_ += bytes[needed];
  }

  void add(double x) {
    constexpr unsigned char real = 7;
    if (std::isnan(x)) {
      add_null();
      return;
    }
    *type_++ = real;
    put_high(std::bit_cast<uint64_t>(x));
    value_ += sizeof x;
  }

  void add(const std::string& x) {
    constexpr uint64_t text = 13;
    if (x.size() > text_max)
      throw SQLite::Exception{
        fmt::format("the kind of an event is {} bytes long", x.size())};
    type_ = put_varint(type_, text + 2 * x.size());
    std::memcpy(value_, x.data(), x.size());
    value_ += x.size();
  }

  template <class T>
  void add(const std::optional<T>& x) {
    if (x)
      add(*x);
    else
      add_null();
  }

  void add_null() { *type_++ = 0; }

  size_t size() const { return head_size() + values_size(); }

  void copy_to(unsigned char* to) const {
    *to++ = static_cast<unsigned char>(head_size());
    to = std::copy_n(room_.types.data(), head_size() - 1, to);
    std::copy_n(room_.values.data(), values_size(), to);
  }

private:
  /// With the byte that tells it.
  size_t head_size() const {
    return 1 + static_cast<size_t>(type_ - room_.types.data());
  }

  size_t values_size() const {
    return static_cast<size_t>(value_ - room_.values.data());
  }

  void put_high(uint64_t x) {
    auto value = htobe64(x);
    std::memcpy(value_, &value, sizeof value);
  }

  room& room_;
  unsigned char* type_ = room_.types.data();
  unsigned char* value_ = room_.values.data();
};

/// What makes a column the number of its row, and not a value in it.
constexpr std::string_view is_key = " PRIMARY KEY";

/// The definition of the table `event`, and the same without a key.
struct event_table {
  std::string keyed;
  std::string plain;

  event_table() {
    keyed
      = std::ranges::find(recording_tables(), "event", &recording_table::name)
          ->definition;
    plain = keyed;
    plain.erase(plain.find(is_key), is_key.size());
  }
};

/// SQLite looks where each row belongs, unless it numbers them itself. It does
/// so, without taking rows apart, between tables without keys. So this
/// connection, and no other one, is to see `event` without its key: what is in
/// the file is the same with and without. Should SQLite ever read the
/// definition anew, rows are only taken over more slowly.
void forget_key(SQLite::Database& of) {
  sqlite3_db_config(of.getHandle(), SQLITE_DBCONFIG_DEFENSIVE, 0, nullptr);
  event_table event;
  auto define = [&](const std::string& as) {
    of.exec("PRAGMA writable_schema = ON");
    SQLite::Statement change{
      of, "UPDATE sqlite_schema SET sql = ? WHERE name = 'event'"};
    change.bind(1, as);
    change.exec();
  };
  define(event.plain);
  of.exec("PRAGMA writable_schema = RESET");
  define(event.keyed); // after the other one was read
  of.exec("PRAGMA writable_schema = OFF");
}

std::vector<unsigned char> empty_image() {
  SQLite::Database made{":memory:", SQLite::OPEN_READWRITE};
  made.exec(fmt::format("PRAGMA page_size = {}", page_size));
  made.exec("PRAGMA auto_vacuum = NONE");
  made.exec(event_table{}.plain);
  sqlite3_int64 size = 0;
  std::unique_ptr<unsigned char, decltype(&sqlite3_free)> bytes{
    sqlite3_serialize(made.getHandle(), "main", &size, 0), &sqlite3_free};
  return {bytes.get(), bytes.get() + size};
}

} // namespace

event_page::event_page(SQLite::Database& to)
  : to_(to), image_(empty_image()), begin_(page_size) {
  to_.exec("ATTACH ':memory:' AS page");
  forget_key(to_);
}

[[gnu::flatten]] void event_page::add(const event_row& x, uint64_t chain) {
  packed_row::room room;
  packed_row row{room};
  with_columns(x, [&](int64_t, const auto&... column) {
    row.add_null(); // the sequence is the key
    (row.add(column), ...);
  });
  row.add(signed_bits(chain));
  std::array<unsigned char, 20> head;
  auto end = put_varint(&head[0], row.size());
  end = put_varint(end, static_cast<uint64_t>(x.sequence));
  auto head_size = static_cast<size_t>(end - &head[0]);
  auto size = head_size + row.size();
  if (begin_ < page_head + 2 * (rows_ + 1) + size)
    put();
  begin_ -= size;
  auto page = &image_[page_size];
  row.copy_to(std::copy(&head[0], end, page + begin_));
  put_16(page + page_head + 2 * rows_, begin_);
  ++rows_;
}

void event_page::put() {
  if (rows_ == 0)
    return;
  auto page = &image_[page_size];
  page[0] = page_of_rows;
  put_16(page + rows_at, rows_);
  put_16(page + begin_at, begin_);
  auto size = static_cast<sqlite3_int64>(image_.size());
  // SQLite frees it, also where this fails.
  auto copy = static_cast<unsigned char*>(sqlite3_malloc64(image_.size()));
  if (copy == nullptr)
    throw std::bad_alloc{};
  std::ranges::copy(image_, copy);
  auto flags = SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_READONLY;
  if (sqlite3_deserialize(to_.getHandle(), "page", copy, size, size, flags)
      != SQLITE_OK)
    throw SQLite::Exception{to_.getHandle()};
  // A failure ends the recording: nothing is kept to undo this statement alone.
  to_.exec("INSERT OR ROLLBACK INTO main.event SELECT * FROM page.event");
  rows_ = 0;
  begin_ = page_size;
}

} // namespace caps
