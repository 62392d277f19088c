// esbuild bundles the style sheets that the sources import.
declare module "*.css";
