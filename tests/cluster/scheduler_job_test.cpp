#include "tests/support/catch.hpp"

#include "messages/base/errors.hpp"
#include "runtime/cluster/hosts/scheduler_job.hpp"
#include "tests/support/files.hpp"

#include <map>

namespace scheduler_job_test {

using namespace caps;
using namespace caps::test;

namespace {

using names = std::vector<std::string>;

environment_lookup fake_environment(std::map<std::string, std::string> all) {
  return
    [all = std::move(all)](const char* name) -> std::optional<std::string> {
      auto i = all.find(name);
      return i == all.end() ? std::nullopt : std::optional{i->second};
    };
}

job mpi_with(const std::string& hostfile,
             const std::map<std::string, std::string>& variables,
             const std::string& own) {
  temporary_folder folder;
  return mpi_job(folder.write_text("hostfile", hostfile),
                 fake_environment(variables), own);
}

} // namespace

TEST_CASE("Slurm host lists are expanded", "[scheduler_job]") {
  CHECK(expand_node_list("n1") == names{"n1"});
  CHECK(expand_node_list("n1,n2") == names{"n1", "n2"});
  CHECK(expand_node_list("n[1-3]") == names{"n1", "n2", "n3"});
  CHECK(expand_node_list("n[08-10,3],head,g[1]-ib")
        == names{"n08", "n09", "n10", "n3", "head", "g1-ib"});
  CHECK(expand_node_list("r[1-2]n[0-1]")
        == names{"r1n0", "r1n1", "r2n0", "r2n1"});
  CHECK(expand_node_list("n[18446744073709551615]")
        == names{"n18446744073709551615"});
  for (auto wrong :
       {"", "n[1-3", "n1-3]", "n[3-1]", "n[a]", "n[]", "n[1-]", ",", "a,,b",
        "n[[1]]", "n[0-999999999]", "n[1-9999][1-9999][1-9999]",
        "n[1-99999999999999999999]"}) {
    INFO(wrong);
    CHECK_THROWS_WITH(expand_node_list(wrong), contains("invalid host list"));
  }
}

TEST_CASE("a Slurm job is read from the environment", "[scheduler_job]") {
  std::map<std::string, std::string> all{{"SLURM_JOB_NODELIST", "n[1-3]"},
                                         {"SLURMD_NODENAME", "n2"},
                                         {"SLURM_JOB_ID", "1234567"},
                                         {"SLURM_LOCALID", "0"},
                                         {"SLURM_CPUS_ON_NODE", "64"}};
  auto got = slurm_job(fake_environment(all));
  CHECK(got.hosts == names{"n1", "n2", "n3"});
  CHECK(got.own == "n2");
  CHECK_FALSE(got.is_head());
  CHECK(got.threads == 64);
  CHECK(got.head.host == "n1");
  // The port derives from the job ID, so all hosts agree on it.
  CHECK(got.head.port == 7470 + 1234567 % 20000);
  all["SLURM_CPUS_PER_TASK"] = "8";
  all["SLURMD_NODENAME"] = "n1";
  got = slurm_job(fake_environment(all));
  CHECK(got.threads == 8);
  CHECK(got.is_head());

  all["SLURM_STEP_NODELIST"] = "n1";
  CHECK(slurm_job(fake_environment(all)).hosts == names{"n1", "n2", "n3"});
  all["SLURM_STEP_NODELIST"] = "n[2-3]";
  all["SLURMD_NODENAME"] = "n2";
  got = slurm_job(fake_environment(all));
  CHECK(got.hosts == names{"n2", "n3"});
  CHECK(got.is_head());

  all["SLURM_LOCALID"] = "1";
  CHECK_THROWS_WITH(slurm_job(fake_environment(all)),
                    contains("process 2 on its host")
                      && contains("--ntasks-per-node=1"));
  all["SLURM_LOCALID"] = "0";
  all["SLURMD_NODENAME"] = "n9";
  CHECK_THROWS_WITH(slurm_job(fake_environment(all)),
                    contains("n9, which is not in"));
  all.erase("SLURM_JOB_NODELIST");
  CHECK_THROWS_WITH(slurm_job(fake_environment(all)),
                    contains("SLURM_JOB_NODELIST is not set"));
}

TEST_CASE("an MPI job is read from the hostfile and the environment",
          "[scheduler_job]") {
  auto file = "# our hosts\nn1 slots=4 max_slots=8\n\nn2.lab:2 # new\nn3\n"
              "n1 slots=2\n";
  auto got = mpi_with(file, {{"OMPI_COMM_WORLD_RANK", "1"}}, "login");
  CHECK(got.hosts == names{"n1", "n2.lab", "n3"});
  CHECK(got.own == "n2.lab");
  CHECK(got.threads == 2);
  CHECK(got.head.text() == "n1:7470");
  // The host name takes precedence over the rank.
  CHECK(mpi_with(file, {{"PMI_RANK", "1"}}, "n1.lab").own == "n1");
  CHECK(mpi_with(file, {}, "n1").threads == 6);
  CHECK(mpi_with(file, {{"PMI_RANK", "2"}}, "x").own == "n3");

  CHECK_THROWS_WITH(mpi_with(file, {}, "x"), contains("does not list host x"));
  CHECK_THROWS_WITH(mpi_with(file, {{"PMI_RANK", "3"}}, "x"),
                    contains("no valid MPI rank"));
  CHECK_THROWS_WITH(mpi_with(file, {{"OMPI_COMM_WORLD_SIZE", "4"}}, "n1"),
                    contains("4 processes were started")
                      && contains("lists 3 hosts"));
  CHECK_THROWS_WITH(mpi_with(file, {{"OMPI_COMM_WORLD_LOCAL_RANK", "1"}}, "n1"),
                    contains("process 2 on its host"));
  CHECK_THROWS_WITH(mpi_with("n1\n", {}, "n1"),
                    contains("at least two host names"));
}

TEST_CASE("a Kubernetes job is derived from the pod name", "[scheduler_job]") {
  auto got = kubernetes_job("my-job-2.jobs.lab.svc.cluster.local", 3);
  CHECK(got.hosts == names{"my-job-0", "my-job-1", "my-job-2"});
  CHECK(got.own == "my-job-2");
  CHECK(got.head.text() == "my-job-0.jobs.lab.svc.cluster.local:7470");
  CHECK(kubernetes_job("my-job-0", 2).is_head());
  for (auto wrong : {"trainer", "trainer-", "trainer-x", ""})
    CHECK_THROWS_WITH(kubernetes_job(wrong, 2),
                      contains("expected a StatefulSet pod"));
}

TEST_CASE("a scheduler job is converted to a hosts file", "[scheduler_job]") {
  auto job = kubernetes_job("t-0.lab", 3);
  job.threads = 5;
  auto got = hosts_of(job, "id");
  CHECK(got.listen.text() == "t-0.lab:7470");
  CHECK(got.identity == "id");
  REQUIRE(got.hosts.size() == 2);
  CHECK(got.hosts[1].name == "t-2");
  CHECK(got.head->threads == 5);
  CHECK(place_nodes(got.all(), 6).processes() == 3);
  CHECK_THROWS_WITH(hosts_of(kubernetes_job("t-0", 1), "id"),
                    contains("the only host of this job"));
  job.hosts[1] = "a b";
  CHECK_THROWS_WITH(hosts_of(job, "id"), contains("invalid host name"));
}

} // namespace scheduler_job_test
