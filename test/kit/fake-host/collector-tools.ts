import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DROVER, K3S } from '@drover/protocol'
import { onTestFinished } from 'vitest'
import { absolutePath } from '../../../packages/agent/src/host/path.ts'
import type { CollectorTools } from '../../../packages/agent/src/inventory/collector.ts'
import { createFakeHost } from './fake-host.ts'
import { changeWorld, unitOf } from './world.ts'

/**
 * Creates inventory collector tools for a fake host with the given files and running units. The host is
 * removed after the test.
 */
export const toolsWith = async (
  files: Readonly<Record<string, string>>,
  ...running: readonly string[]
): Promise<CollectorTools> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-traits-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const root = join(folder, 'root')
  const host = createFakeHost({ root, origin: () => null })
  for (const [path, text] of Object.entries(files)) await host.files.write(absolutePath(path), text, 0o644)
  for (const unit of running) changeWorld(root, (world) => void (unitOf(world, unit).active = 'active'))
  return { host, data: K3S.data, state: DROVER.state, now: Date.now, fresh: false }
}
