// Memory of large tensors is kept for the next ones.

#include "tests/support/catch.hpp"

#include "models/tensor/large_blocks.hpp"

#include <c10/core/CPUAllocator.h>

#include <cstring>
#include <thread>
#include <vector>

namespace large_blocks_test {

using namespace caps;

namespace {

constexpr size_t mebibyte = size_t{1} << 20;

} // namespace

TEST_CASE("a freed block is the next one of about its size", "[large_blocks]") {
  large_blocks blocks{*c10::GetDefaultCPUAllocator(), 200 * mebibyte};
  auto first = blocks.allocate(50 * mebibyte);
  auto second = blocks.allocate(50 * mebibyte);
  auto place = first.get();
  CHECK(place != second.get());
  std::memset(place, 1, 50 * mebibyte);
  first.clear();
  CHECK(blocks.kept() == 50 * mebibyte);
  auto next = blocks.allocate(45 * mebibyte);
  CHECK(next.get() == place);
  CHECK(next.device() == c10::Device{c10::kCPU});
  next.clear();
  // Not for one much smaller, or larger.
  CHECK(blocks.allocate(35 * mebibyte).get() != place);
  CHECK(blocks.allocate(51 * mebibyte).get() != place);
}

TEST_CASE("no more is kept than it may", "[large_blocks]") {
  large_blocks blocks{*c10::GetDefaultCPUAllocator(), 100 * mebibyte};
  std::vector<c10::DataPtr> all;
  for (auto size : {40, 50, 60})
    all.push_back(blocks.allocate(static_cast<size_t>(size) * mebibyte));
  auto last = all.back().get();
  all[0].clear();
  all[1].clear();
  CHECK(blocks.kept() == 90 * mebibyte);
  all[2].clear(); // in place of both
  CHECK(blocks.kept() == 60 * mebibyte);
  CHECK(blocks.allocate(60 * mebibyte).get() == last);
  blocks.allocate(150 * mebibyte).clear();
  CHECK(blocks.kept() == 0);
}

TEST_CASE("small blocks come from elsewhere", "[large_blocks]") {
  large_blocks blocks{*c10::GetDefaultCPUAllocator(), 100 * mebibyte};
  blocks.allocate(large_blocks::smallest).clear();
  blocks.allocate(0).clear();
  CHECK(blocks.kept() == 0);
}

TEST_CASE("threads never share a block", "[large_blocks]") {
  large_blocks blocks{*c10::GetDefaultCPUAllocator(), 100 * mebibyte};
  std::vector<std::thread> threads;
  std::vector<int> wrong(4);
  for (size_t id = 0; id < wrong.size(); ++id)
    threads.emplace_back([&, id] {
      for (int i = 0; i < 50; ++i) {
        auto x = blocks.allocate(33 * mebibyte);
        auto mark = static_cast<volatile size_t*>(x.get());
        *mark = id;
        std::this_thread::yield();
        wrong[id] += *mark != id;
      }
    });
  for (auto& x : threads)
    x.join();
  CHECK(wrong == std::vector<int>(4));
}

} // namespace large_blocks_test
