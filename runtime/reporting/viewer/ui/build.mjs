// Bundles src/ reproducibly. Usage: node build.mjs [OUTPUT_DIRECTORY]
import { build } from "esbuild";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const here = dirname(fileURLToPath(import.meta.url));
const folder = process.argv[2] ?? join(here, "page");
mkdirSync(folder, { recursive: true });

const result = await build({
  absWorkingDir: here,
  entryPoints: { page: "src/main.tsx" },
  outdir: "unused",
  write: false,
  metafile: true,
  bundle: true,
  minify: true,
  format: "iife",
  target: ["chrome110", "firefox115", "safari16"],
  jsx: "automatic",
  jsxImportSource: "preact",
  legalComments: "none",
  // Short lines keep diffs of the bundle readable.
  lineLimit: 160,
  logLevel: "warning",
});

// Collect the license notices that must ship with the bundle.
const packages = new Set();
for (const file of Object.keys(result.metafile.inputs)) {
  const name = /node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(file)?.[1];
  if (name) packages.add(name);
}
const licenses = [...packages].sort().map((name) => {
  const root = join(here, "node_modules", name);
  const { version } = JSON.parse(readFileSync(join(root, "package.json")));
  return `${name} ${version}\n\n${readFileSync(join(root, "LICENSE"), "utf8").trim()}`;
});

for (const file of result.outputFiles) {
  const kind = file.path.split(".").pop();
  writeFileSync(join(folder, `page.${kind}`), file.text);
}
writeFileSync(join(folder, "licenses.txt"), `${licenses.join("\n\n\n")}\n`);
copyFileSync(join(here, "src/page.html"), join(folder, "page.html"));
