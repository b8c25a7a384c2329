import { type ChildProcess, fork } from 'node:child_process'
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundle } from '../../scripts/bundle/bundle.ts'
import { readUnitSettings } from '../../test/kit/read-unit.ts'
import type { CoordinatorOptions } from './messages.ts'

const here = fileURLToPath(new URL('.', import.meta.url))
const PREBUILT = join(here, '../../packages/coordinator/node_modules/better-sqlite3/prebuilds')

/**
 * Bundles the benchmark's coordinator into `folder`. Returns a function that starts it the way it ships, with
 * the options and environment from its systemd unit.
 */
export const bundleCoordinator = async (
  folder: string,
): Promise<(options: CoordinatorOptions) => ChildProcess> => {
  const outFile = join(folder, 'coordinator.mjs')
  const contents = readFileSync(join(here, 'coordinator.ts'), 'utf8')
  const stdin = { contents, resolveDir: here, loader: 'ts' } as const
  await bundle({ program: 'coordinator', outFile, version: '0.0.0', stdin })
  const native = join(folder, 'sqlite.node')
  copyFileSync(join(PREBUILT, `linux-${process.arch}.node`), native)
  const unit = readUnitSettings('drover-coordinator')
  return (options) =>
    fork(outFile, [JSON.stringify(options), native], {
      execArgv: [...unit.options],
      env: { ...process.env, ...unit.env },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
}
