import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nativeArch } from '../../scripts/package/arches.ts'
import { LIBATOMIC } from '../../scripts/package/libatomic.ts'
import { type HostRuntime, nodeRuntimeFor } from '../../scripts/package/runtime.ts'

const root = join(import.meta.dirname, '../..')

/** The Node that a release ships. This machine's own doesn't start on a lab host, which has no libatomic. */
export const labRuntime = (): Promise<HostRuntime> =>
  nodeRuntimeFor(nativeArch(), { root, cache: join(root, 'node_modules/.cache/drover-package') })

/** The files that a Drover agent's folder needs to run Node, by their names. */
export const readRuntimeFiles = async (): Promise<Readonly<Record<string, Uint8Array>>> => {
  const { node, libatomic } = await labRuntime()
  return { node: readFileSync(node), [LIBATOMIC]: readFileSync(libatomic) }
}
