# Script mode: archives the Python FILES, relative to the working directory, and
# writes the source file OUTPUT, which defines caps::python_executor_archive.
file(ARCHIVE_CREATE OUTPUT ${OUTPUT}.zip PATHS ${FILES} FORMAT zip
  MTIME "2000-01-01 UTC")
file(READ ${OUTPUT}.zip bytes HEX)
string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
file(WRITE ${OUTPUT} "#include \"runtime/bridge/transport/executor_archive.hpp\"

std::string_view caps::python_executor_archive() {
  using namespace std::literals;
  return \"${bytes}\"sv;
}
")
