// The table [target]: a large model whose message sizes and step times are
// simulated, while the run trains a small proxy model.

#include "runtime/scenario/target_options.hpp"

namespace caps {

bool target_options::is_set() const {
  return parameters > 0 || !config.empty() || !python.empty()
         || !shapes.empty();
}

void target_options::describe(option_visitor& visitor) {
  visitor.real(
    "parameters", parameters, between(0, target_parameters_max),
    "number of parameters, such as 10e9; 0: config, python or shapes describes "
    "the model. Without any of these four keys, the run has no target");
  visitor.file("config", config,
               "a Hugging Face config.json, relative to this file; needs the "
               "Python package transformers");
  visitor.entry_point("python", python,
                      "a function that returns a torch.nn.Module, called on "
                      "the meta device: \"file.py:function\", relative to this "
                      "file, or \"module:function\"");
  visitor.texts(
    "shapes", shapes,
    "the shapes of the trainable tensors, each with an optional role, such as "
    "[\"embedding 32000x4096\", \"4096x4096\", \"4096\"]. A tensor such as "
    "\"frozen 4096x4096\" costs FLOPs but is not sent. A run's scenario.toml "
    "has this key in place of config or python");
  visitor.text("name", name,
               "name of the target in outputs; defaults to that of its class");
  visitor.choice("dtype", dtype, {"float32", "bfloat16", "float16", "float64"},
                 "data type of parameters and gradients in messages");
  visitor.integer("tokens_per_step", tokens_per_step,
                  {.min = 0, .max = 1'000'000'000'000},
                  "tokens that one node processes in one optimizer step. The "
                  "runtime needs it to derive step times from FLOPs, and to "
                  "report tokens per second; 0: unknown");
  visitor.integer("sequence_length", sequence_length,
                  {.min = 0, .max = 100'000'000},
                  "tokens per sequence, for counting the FLOPs of the model in "
                  "config or python; 0: count them on a very short sequence, "
                  "which leaves out the cost of attention");
  visitor.real(
    "flops_per_token", flops_per_token, non_negative(),
    "FLOPs of the forward and backward pass per token; 0: PyTorch counts them "
    "for config and python, and otherwise they are 6 x parameters");
  visitor.boolean("timing_only", timing_only,
                  "compute no gradients and evaluate nothing; the run predicts "
                  "only time and traffic");
  visitor.choice("extrapolate", extrapolate, {"auto", "always", "never"},
                 "whether a timing-only run without faults simulates only a "
                 "few rounds and extrapolates its totals; auto: only if the "
                 "run is long and its protocol has uniform rounds");
  if (!timing_only)
    visitor.mark_ineffective("extrapolate", "timing_only is false");
  if (!is_set())
    for (auto key : {"name", "dtype", "tokens_per_step", "sequence_length",
                     "flops_per_token", "timing_only"})
      visitor.mark_conflicting(key, "it requires target.parameters, config, "
                                    "python or shapes");
}

} // namespace caps
