// Default options of jemalloc; the MALLOC_CONF environment variable overrides
// them. Compiled into executables by caps_use_jemalloc.
//
// Every training step allocates and frees the same tensors. Keeping freed pages
// avoids faulting them in again, which adds about 50% to the CPU time of
// LeNet-5 at batch size 2,048. Background threads must stay off, because the
// fork server requires a single-threaded process.
//
// By default, jemalloc does not split a free block for a request below 1/64 of
// its size. It expects to return that block to the kernel, which ours never
// does. Merged small blocks would thus never be reused, so lift that limit.

extern "C" {
const char* malloc_conf = "dirty_decay_ms:-1,lg_extent_max_active_fit:64";
}
