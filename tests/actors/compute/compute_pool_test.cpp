#include "tests/support/catch.hpp"

#include "actors/compute/compute_pool.hpp"

#include <atomic>
#include <future>
#include <set>
#include <stdexcept>

namespace compute_pool_test {

using caps::compute_pool;

TEST_CASE("a pool runs each job exactly once", "[compute_pool]") {
  auto threads = GENERATE(size_t{0}, size_t{1}, size_t{4});
  compute_pool pool{threads};
  std::vector<std::atomic<int>> times(500);
  std::vector<compute_pool::ticket> tickets;
  for (auto& x : times)
    tickets.push_back(pool.submit([&x] { ++x; }));
  // Tickets can be awaited in any order and repeatedly.
  for (auto i = tickets.rbegin(); i != tickets.rend(); ++i)
    pool.wait(*i);
  for (const auto& x : tickets)
    pool.wait(x);
  for (const auto& x : times)
    REQUIRE(x == 1);
}

TEST_CASE("without pool threads, the waiting thread runs the jobs",
          "[compute_pool]") {
  compute_pool pool{0};
  std::set<std::thread::id> threads;
  auto work = [&] { threads.insert(std::this_thread::get_id()); };
  pool.submit(work);
  pool.wait(pool.submit(work));
  CHECK(threads == std::set{std::this_thread::get_id()});
}

TEST_CASE("with pool threads, the waiting thread runs only its own job",
          "[compute_pool]") {
  compute_pool pool{1};
  std::promise<void> begun, may_end;
  auto busy = pool.submit([&] {
    begun.set_value();
    may_end.get_future().wait();
  });
  begun.get_future().wait();
  auto first_done = false;
  std::thread::id second_in;
  auto first = pool.submit([&] { first_done = true; });
  auto second = pool.submit([&] { second_in = std::this_thread::get_id(); });
  pool.wait(second);
  CHECK(second_in == std::this_thread::get_id());
  CHECK_FALSE(first_done);
  may_end.set_value();
  pool.wait(first);
  CHECK(first_done);
  pool.wait(busy);
}

TEST_CASE("jobs start in submission order", "[compute_pool]") {
  compute_pool pool{0};
  std::vector<int> order;
  compute_pool::ticket last;
  for (int i = 0; i < 20; ++i)
    last = pool.submit([&order, i] { order.push_back(i); });
  pool.wait(last);
  CHECK(std::is_sorted(order.begin(), order.end()));
  CHECK(order.size() == 20);
}

TEST_CASE("a pool rethrows a job's exception and keeps running",
          "[compute_pool]") {
  auto threads = GENERATE(size_t{0}, size_t{2});
  compute_pool pool{threads};
  auto bad = pool.submit([] { throw std::runtime_error("no"); });
  int done = 0;
  auto good = pool.submit([&done] { ++done; });
  CHECK_THROWS_WITH(pool.wait(bad), "no");
  CHECK_THROWS_WITH(pool.wait(bad), "no");
  CHECK_NOTHROW(pool.wait(good));
  CHECK(done == 1);
}

TEST_CASE("finish waits for a job without rethrowing", "[compute_pool]") {
  auto threads = GENERATE(size_t{0}, size_t{2});
  compute_pool pool{threads};
  auto bad = pool.submit([] { throw std::runtime_error("no"); });
  CHECK_NOTHROW(pool.finish(bad));
  CHECK_THROWS_WITH(pool.wait(bad), "no");
  // A null ticket counts as finished.
  CHECK_NOTHROW(pool.finish(nullptr));
  CHECK_NOTHROW(pool.wait(nullptr));
}

TEST_CASE("a shared object can be submitted as a job", "[compute_pool]") {
  struct counter {
    int runs = 0;
    void run() { ++runs; }
  };
  compute_pool pool{1};
  auto shared_counter = std::make_shared<counter>();
  for (int i = 1; i < 20; ++i) {
    pool.wait(pool.submit([shared_counter] { shared_counter->run(); }));
    CHECK(shared_counter->runs == i);
    CHECK(shared_counter.use_count() == 1);
  }
}

TEST_CASE("a finished job has released its captures", "[compute_pool]") {
  auto threads = GENERATE(size_t{0}, size_t{2});
  compute_pool pool{threads};
  for (int i = 0; i < 200; ++i) {
    auto held = std::make_shared<int>(1);
    auto ticket = pool.submit([held] { REQUIRE(*held == 1); });
    pool.wait(ticket);
    REQUIRE(held.use_count() == 1);
  }
}

TEST_CASE("a callback runs after its job, even if the job throws",
          "[compute_pool]") {
  std::atomic<int> computed = 0;
  std::atomic<int> callbacks = 0;
  {
    compute_pool pool{2};
    for (int i = 0; i < 100; ++i)
      pool.submit(
        [&, i] {
          ++computed;
          if (i % 10 == 0)
            throw std::runtime_error("no");
        },
        [&](const compute_pool::ticket&) {
          // The callback's own job has already been counted.
          if (computed > callbacks)
            ++callbacks;
        });
    while (callbacks < 100)
      std::this_thread::yield();
  }
  CHECK(computed == 100);
}

TEST_CASE("destroying a pool drops queued jobs", "[compute_pool]") {
  std::atomic<int> started = 0;
  {
    compute_pool pool{0};
    for (int i = 0; i < 10; ++i)
      pool.submit([&] { ++started; });
  }
  CHECK(started == 0);
}

} // namespace compute_pool_test
