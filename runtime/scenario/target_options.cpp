#include "runtime/scenario/target_options.hpp"

namespace caps {

bool target_options::is_set() const {
  return parameters > 0 || !config.empty() || !python.empty()
         || !shapes.empty();
}

void target_options::describe(option_visitor& visitor) {
  visitor.real("parameters", parameters, between(0, target_parameters_max),
               "number of parameters, such as 10e9; 0: use config, python or "
               "shapes, and without these there is no target");
  visitor.file("config", config,
               "a Hugging Face config.json, relative to this file; needs the "
               "Python package transformers");
  visitor.entry_point("python", python,
                      "a function that returns a torch.nn.Module, called on "
                      "the meta device: \"file.py:function\", relative to this "
                      "file, or \"module:function\"");
  visitor.texts(
    "shapes", shapes,
    "the trainable tensors, each with an optional role, such as "
    "[\"embedding 32000x4096\", \"4096x4096\", \"4096\"]; a "
    "tensor such as \"frozen 4096x4096\" costs only FLOPs; replaces "
    "config and python in the resolved scenario");
  visitor.text("name", name,
               "name of the target in outputs; defaults to that of its "
               "class");
  visitor.choice("dtype", dtype, {"float32", "bfloat16", "float16", "float64"},
                 "data type of parameters and gradients in messages");
  visitor.integer("tokens_per_step", tokens_per_step,
                  {.min = 0, .max = 1'000'000'000'000},
                  "tokens of one node in one optimizer step, for "
                  "compute.peak_tflops and tokens per second; 0: unknown");
  visitor.integer("sequence_length", sequence_length,
                  {.min = 0, .max = 100'000'000},
                  "tokens per sequence, at which the FLOPs of config or python "
                  "are counted; 0: so few that attention is free");
  visitor.real("flops_per_token", flops_per_token, non_negative(),
               "FLOPs of a forward and a backward pass; 0: counted by PyTorch "
               "for config and python, and otherwise 6 x parameters");
  visitor.boolean("timing_only", timing_only,
                  "compute no gradients and evaluate nothing; the run predicts "
                  "only time and traffic");
  visitor.choice(
    "extrapolate", extrapolate, {"auto", "always", "never"},
    "whether a timing-only run without faults simulates a few rounds and "
    "extrapolates; auto: if it is long and its protocol is built in");
  if (!timing_only)
    visitor.mark_ineffective("extrapolate", "timing_only is false");
  if (!is_set())
    for (auto key : {"name", "dtype", "tokens_per_step", "sequence_length",
                     "flops_per_token", "timing_only"})
      visitor.mark_conflicting(key, "it requires target.parameters, config, "
                                    "python or shapes");
}

} // namespace caps
