#include "tests/support/catch.hpp"

#include "models/base/errors.hpp"
#include "models/base/file_digest.hpp"
#include "models/base/file_text.hpp"
#include "tests/models/nets/support.hpp"
#include "tests/support/files.hpp"
#include "tests/support/script_maker.hpp"
#include "tests/support/set_options.hpp"

#include <ATen/ops/allclose.h>
#include <ATen/ops/arange.h>
#include <ATen/ops/cat.h>
#include <ATen/ops/ones.h>
#include <ATen/ops/zeros_like.h>

#include <thread>

namespace script_net_test {

using namespace caps;
using namespace caps::test;

namespace {

using kind = script_part::kind;

const data_shape rows{{6}, 3};

std::shared_ptr<const net> make_script(const std::string& file,
                                       const data_shape& data,
                                       option_values more = {}) {
  more.emplace("file", file);
  auto factory = built_in_nets().at("torchscript").factory();
  option_setter setter{std::move(more)};
  factory->describe(setter);
  return factory->make(data);
}

/// Creates a model [n, 6] -> [n, 3] from `code`, a weight matrix and the
/// tensors in `more`.
std::shared_ptr<const net> make_script(const temporary_folder& folder,
                                       const std::string& code,
                                       std::vector<script_part> more = {}) {
  auto file = (folder / "net.pt").string();
  auto weight = at::arange(18, at::kFloat).view({3, 6}).div(18);
  more.insert(more.begin(), {"weight", weight});
  write_script(file, more, code);
  return make_script(file, rows);
}

std::string load_error(const std::string& code,
                       const std::vector<script_part>& more = {}) {
  temporary_folder folder;
  try {
    make_script(folder, code, more);
    return "";
  } catch (const input_error& e) {
    std::string what = e.what();
    CHECK(what.starts_with((folder / "net.pt").string() + ": "));
    CHECK(what.find('\n') == std::string::npos);
    return what;
  }
}

/// Parameters and buffers after some steps on the same batch.
std::pair<at::Tensor, at::Tensor> train(const net& model, int steps = 3) {
  auto weights = model.start()->weights.clone();
  auto buffers = model.start()->buffers.clone();
  auto gradient = at::zeros_like(weights);
  auto random = generator(3);
  batch samples{random_input(rows, 8), at::arange(8).remainder(3)};
  for (int i = 0; i < steps; ++i) {
    compute_gradient(model, {weights, gradient, buffers}, samples, random);
    weights.sub_(gradient, 0.1);
  }
  return {weights, buffers};
}

const std::string plain_code = R"(
def forward(self, x):
    return torch.linear(x, self.weight)
)";

} // namespace

TEST_CASE("a scripted MLP matches the built-in model", "[script_net]") {
  temporary_folder folder;
  auto file = (folder / "mlp.pt").string();
  const data_shape data{{1, 4, 4}, 5};
  write_mlp_script(file, 16, 7, 5);
  auto script = make_script(file, data);
  auto factory = built_in_nets().at("mlp").factory();
  option_setter setter{{{"hidden", std::vector<int64_t>{7}}}};
  factory->describe(setter);
  auto built_in = factory->make(data);
  REQUIRE(script->layout().numel() == built_in->layout().numel());
  CHECK(script->multiply_adds() == built_in->multiply_adds());
  CHECK(script->layout().entries()[0].name == "w1");
  auto weights = script->start()->weights;
  batch samples{random_input(data, 9), at::arange(9).remainder(5)};
  auto gradient_of = [&](const net& x) {
    auto result = at::zeros_like(weights);
    compute_gradient(x, {weights, result, at::empty({0})}, samples, {});
    return result;
  };
  CHECK(gradient_of(*script).equal(gradient_of(*built_in)));
}

TEST_CASE("a script is deterministic across threads and calls",
          "[script_net]") {
  temporary_folder folder;
  auto model = make_script(folder, R"(
def forward(self, x):
    x = torch.dropout(x, 0.3, self.training)
    x = torch.batch_norm(x, None, None, self.mean, self.var, self.training, 0.1, 1e-5, False)
    return torch.linear(x, self.weight)
)",
                           {{"mean", at::zeros({6}), kind::buffer},
                            {"var", at::ones({6}), kind::buffer}});
  auto first = train(*model, 30);
  CHECK_FALSE(first.first.equal(model->start()->weights));
  CHECK_FALSE(first.second.equal(model->start()->buffers));
  std::vector<std::pair<at::Tensor, at::Tensor>> others(4);
  std::vector<std::thread> threads;
  for (auto& x : others)
    threads.emplace_back([&] { x = train(*model, 30); });
  for (auto& x : threads)
    x.join();
  for (const auto& [weights, buffers] : others) {
    CHECK(weights.equal(first.first));
    CHECK(buffers.equal(first.second));
  }
}

TEST_CASE("scripted dropout matches the built-in layer", "[script_net]") {
  temporary_folder folder;
  auto model = make_script(folder, R"(
def forward(self, x):
    return torch.linear(torch.dropout(x, 0.5, self.training), self.weight)
)");
  auto weights = model->start()->weights;
  auto parameters = parameter_views(model->layout(), weights);
  auto input = random_input(rows, 10);
  auto mask = at::empty({10, 6}).bernoulli_(0.5, generator(9)).div_(0.5);
  auto expected = input.mul(mask).matmul(parameters[0].t());
  at::NoGradGuard no_grad;
  CHECK(at::allclose(
    model->forward({parameters, {}, true, generator(9)}, input), expected));
  CHECK(at::allclose(model->forward({parameters, {}, false, {}}, input),
                     input.matmul(parameters[0].t())));
  CHECK_THROWS_WITH(model->forward({parameters, {}, true, {}}, input),
                    contains("random generator"));
}

TEST_CASE("a traced module follows the training mode", "[script_net]") {
  temporary_folder folder;
  // Tracing in evaluation mode hard-codes training = False.
  auto model = make_script(folder, R"(
def forward(self, x):
    x = torch.batch_norm(x, None, None, self.mean, self.var, False, 0.1, 1e-5, False)
    return torch.linear(torch.dropout(x, 0.5, False), self.weight)
)",
                           {{"mean", at::zeros({6}), kind::buffer},
                            {"var", at::ones({6}), kind::buffer}});
  CHECK_FALSE(train(*model).second.equal(model->start()->buffers));
}

TEST_CASE("buffer updates of a script persist", "[script_net]") {
  temporary_folder folder;
  auto model = make_script(folder, R"(
def forward(self, x):
    if self.training:
        self.steps.add_(1)
        self.seen.add_(x.size(0))
    self.last = x.mean(0) + self.weight.sum()
    return torch.linear(x, self.weight) + self.last.sum()
)",
                           {{"steps", at::zeros({}, at::kLong), kind::buffer},
                            {"seen", at::zeros({1}), kind::buffer},
                            {"last", at::zeros({6}), kind::buffer}});
  auto [weights, buffers] = train(*model, 3);
  REQUIRE(buffers.numel() == 7);
  CHECK(buffers[0].item<float>() == 24);
  CHECK(buffers[1].item<float>() != 0);
}

TEST_CASE("frozen parameters and integer buffers are constants",
          "[script_net]") {
  temporary_folder folder;
  auto model = make_script(folder, R"(
def forward(self, x):
    return torch.linear(x[:, self.order] * self.scale, self.weight)
)",
                           {{"scale", at::ones({6}) * 2, kind::frozen},
                            {"order", at::arange(5, -1, -1), kind::buffer}});
  CHECK(model->layout().entries().size() == 1);
  CHECK(model->layout().buffer_numel() == 0);
  CHECK_FALSE(train(*model).first.equal(model->start()->weights));
  instance in_double{model, 1, at::kDouble};
  auto input = random_input(rows, 4, 2, at::kDouble);
  CHECK(at::allclose(
    in_double.forward(input),
    (input.flip(1) * 2).matmul(in_double.weights.view({3, 6}).t())));
}

TEST_CASE("tied parameters are stored once", "[script_net]") {
  temporary_folder folder;
  auto shared = at::ones({6, 6}).div(6);
  auto code = R"(
def forward(self, x):
    return torch.linear(torch.linear(x, self.a), self.b)[:, 0:3] * self.weight.sum()
)";
  auto model = make_script(folder, code, {{"a", shared}, {"b", shared}});
  CHECK(model->layout().numel() == 18 + 36);
  auto separate
    = make_script(folder, code, {{"a", shared}, {"b", shared.clone()}});
  CHECK(separate->layout().numel() == 18 + 72);
  auto gradient_of = [&](const net& x) {
    auto result = at::zeros_like(x.start()->weights);
    compute_gradient(x, {x.start()->weights, result, at::empty({0})},
                     {random_input(rows, 4), at::arange(4).remainder(3)}, {});
    return result;
  };
  auto two = gradient_of(*separate);
  auto sum = two.narrow(0, 18, 36) + two.narrow(0, 54, 36);
  CHECK(at::allclose(gradient_of(*model).narrow(0, 18, 36), sum, 1e-4, 1e-5));
  CHECK_THAT(load_error(code, {{"a", shared}, {"b", shared.t()}}),
             contains("'b' shares some of its numbers with 'a'"));
}

TEST_CASE("a single logit for two classes uses binary cross entropy",
          "[script_net]") {
  temporary_folder folder;
  auto file = (folder / "net.pt").string();
  write_script(file, {{"weight", at::ones({1, 6})}}, plain_code);
  auto model = make_script(file, {{6}, 2});
  auto parameters = parameter_views(model->layout(), model->start()->weights);
  auto input = random_input(rows, 5);
  auto scores = model->forward({parameters, {}, false, {}}, input);
  auto target = at::arange(5).remainder(2);
  auto z = input.sum(1);
  auto expected = (z.exp() + 1).log() - z * target;
  CHECK(at::allclose(model->loss(scores, target), expected.mean()));
}

TEST_CASE("a script supports regression", "[script_net]") {
  temporary_folder folder;
  auto file = (folder / "net.pt").string();
  write_script(file, {{"weight", at::ones({1, 6})}}, plain_code);
  auto model = make_script(file, {{6}, 0});
  auto parameters = parameter_views(model->layout(), model->start()->weights);
  auto output = model->forward({parameters, {}, false, {}}, at::ones({4, 6}));
  CHECK(output.equal(at::ones({4}) * 6));
  CHECK(model->loss(output, at::ones({4}) * 4).item<float>() == 4);
}

TEST_CASE("unsupported scripts are rejected", "[script_net]") {
  auto check_error = [](const std::string& body, const std::string& expected,
                        const std::vector<script_part>& more = {}) {
    auto code = "def forward(self, x):\n" + body;
    INFO(code);
    CHECK_THAT(load_error(code, more), contains(expected));
  };
  check_error(
    "    self.weight.mul_(2)\n    return torch.linear(x, self.weight)\n",
    "being modified inplace");
  check_error("    self.weight.detach().mul_(2)\n"
              "    return torch.linear(x, self.weight)\n",
              "changes its parameter 'weight' itself");
  check_error("    self.count.add_(1)\n"
              "    return torch.linear(x, self.weight) / self.count\n",
              "computes with 'count', which it changes",
              {{"count", at::zeros({}, at::kLong), kind::buffer}});
  check_error(
    "    self.mean.add_(1)\n    return torch.linear(x, self.weight)\n",
    "changes its buffer 'mean' in evaluation",
    {{"mean", at::zeros({}), kind::buffer}});
  check_error("    return torch.linear(x + torch.rand_like(x), self.weight)\n",
              "aten::rand_like draws random numbers");
  check_error(
    "    torch.save(x, \"x\")\n    return torch.linear(x, self.weight)\n",
    "aten::save reaches beyond");
  check_error("    return torch.linear(x, self.weight)[:, 0:2]\n",
              "forward returns [3, 2] for 3 samples, expected [3, 3]");
  check_error("    return torch.linear(x.view(2, 6), self.weight)\n",
              "cannot train on 3 samples of [6]");
  CHECK_THAT(load_error("def forward(self, x, y):\n    return x + y\n"),
             contains("forward takes 'y' besides the batch"));
}

TEST_CASE("invalid TorchScript files are rejected", "[script_net]") {
  temporary_folder folder;
  CHECK_THROWS_WITH(make_script("", rows), contains("model.file: is not set"));
  CHECK_THROWS_WITH(make_script((folder / "none.pt").string(), rows),
                    contains("cannot be read"));
  auto text = folder.write_text("text.pt", "import torch");
  CHECK_THROWS_WITH(make_script(text, rows),
                    starts_with(text + ": is no TorchScript module"));
  auto file = (folder / "net.pt").string();
  write_script(file, {{"weight", at::ones({3, 6})}}, plain_code);
  auto digest = sha256_text(text_of_file(file));
  CHECK_NOTHROW(make_script(file, rows, {{"digest", digest}}));
  CHECK_THROWS_WITH(make_script(file, rows, {{"digest", std::string(64, '0')}}),
                    contains("its SHA-256 is " + digest));
}

TEST_CASE("a script starts with its own parameters or fresh ones",
          "[script_net]") {
  temporary_folder folder;
  auto file = (folder / "net.pt").string();
  write_script(file,
               {{"weight", at::ones({3, 6})},
                {"running_var", at::ones({1}) * 7, kind::buffer},
                {"scale", at::ones({1}) * 7, kind::buffer}},
               plain_code);
  CHECK(make_script(file, rows)->start()->weights.equal(at::ones({18})));
  auto fresh = make_script(file, rows, {{"fresh", true}});
  CHECK_FALSE(fresh->start()->weights.defined());
  CHECK(
    fresh->start()->buffers.equal(at::cat({at::ones({1}), at::ones({1}) * 7})));
}

} // namespace script_net_test
