import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DROVER_LAYOUT, K3S_LAYOUT } from '@drover/protocol'
import { onTestFinished } from 'vitest'
import { absolutePath } from '../../../packages/agent/src/host/path.ts'
import type { CollectorContext } from '../../../packages/agent/src/inventory/collector.ts'
import { createFakeHost } from './fake-host.ts'
import { updateHostState, ensureSimUnit } from './host-state.ts'

/**
 * Creates inventory collector tools for a fake host with the given files and running units. The host is
 * removed after the test.
 */
export const createCollectorTools = async (
  files: Readonly<Record<string, string>>,
  ...running: readonly string[]
): Promise<CollectorContext> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-traits-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const root = join(folder, 'root')
  const host = createFakeHost({ root, origin: () => null })
  for (const [path, text] of Object.entries(files)) await host.files.write(absolutePath(path), text, 0o644)
  for (const unit of running)
    updateHostState(root, (state) => void (ensureSimUnit(state, unit).active = 'active'))
  return { host, data: K3S_LAYOUT.data, state: DROVER_LAYOUT.state, now: Date.now, fresh: false }
}
