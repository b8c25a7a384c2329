import { createHash } from 'node:crypto'
import { chmod, readFile, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

/** The k3s version that the fake k3s reports, and the Node.js binary that runs it. */
export type FakeK3sBuildOptions = {
  /** A k3s release such as `v1.36.2+k3s1`. */
  readonly version: string
  /** The absolute path of Node.js on the host, for the shebang line. */
  readonly node?: string
}

/** The path of Node.js on lab hosts. */
export const LAB_NODE_BINARY = '/usr/lib/drover-lab/node'

/** Bundles the fake k3s into one executable. The build is reproducible. */
export async function buildFakeK3s(
  outFile: string,
  options: FakeK3sBuildOptions,
): Promise<{ path: string; sha256: string }> {
  const here = fileURLToPath(new URL('.', import.meta.url))
  const result = await build({
    entryPoints: [`${here}src/main.ts`],
    absWorkingDir: here,
    bundle: true,
    write: false,
    platform: 'node',
    format: 'cjs', // The format above is CommonJS because it starts faster: an ESM import of a Node.js module loads everything that it exports.
    target: 'node26',
    minify: true,
    legalComments: 'none',
    banner: { js: `#!${options.node ?? LAB_NODE_BINARY}` },
    define: { K3S_DOUBLE_VERSION: JSON.stringify(options.version) },
  })
  const bytes = result.outputFiles[0]?.contents
  if (bytes === undefined) throw new Error('the bundler wrote no file')
  await writeFile(outFile, bytes)
  await chmod(outFile, 0o755)
  return {
    path: outFile,
    sha256: createHash('sha256')
      .update(await readFile(outFile))
      .digest('hex'),
  }
}
