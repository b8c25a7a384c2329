import { type EtcdFact, type EtcdMember, HOST_FACTS } from '@drover/protocol'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import type { Host } from '../host.ts'

const PROGRAM = '/opt/drover/print-etcd.mjs'

/**
 * Bundles `print-etcd.ts`, which prints a host's etcd state as the Drover agent reports it, and returns the
 * bundle.
 */
export const bundleEtcdFactPrinter = async (): Promise<Uint8Array> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-print-etcd-'))
  try {
    const outfile = join(folder, 'print-etcd.mjs')
    const entry = fileURLToPath(new URL('print-etcd.ts', import.meta.url))
    const banner = {
      js: "import{createRequire}from'node:module';const require=createRequire(import.meta.url);",
    }
    await build({
      entryPoints: [entry],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
      logLevel: 'error',
      banner,
    })
    return readFileSync(outfile)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Writes the bundled `print-etcd` program to a host. */
export const installEtcdFactPrinter = (host: Host, program: Uint8Array): Promise<void> =>
  host.writeFile(PROGRAM, program)

/**
 * Reads a host's etcd state. `reported` is what the Drover agent would send, and `seen` is the membership
 * status that the planner derives from it.
 */
export const readEtcdFact = async (
  host: Host,
): Promise<{ readonly reported: EtcdFact | null; readonly seen: EtcdMember }> => {
  const reported = HOST_FACTS.etcd.schema.parse(JSON.parse(await host.must(`${LAB_NODE_BINARY} ${PROGRAM}`)))
  return { reported, seen: HOST_FACTS.etcd.view(reported) }
}
