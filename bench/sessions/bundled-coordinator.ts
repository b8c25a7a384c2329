import { type ChildProcess, fork } from 'node:child_process'
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundle } from '../../scripts/bundle/bundle.ts'
import { readUnitSettings } from '../read-unit.ts'

const here = fileURLToPath(new URL('.', import.meta.url))
const PREBUILT = join(here, '../../packages/coordinator/node_modules/better-sqlite3/prebuilds')

/**
 * Starts the benchmark's coordinator the way it ships: as one bundle, with the options and environment from
 * its systemd unit. The bundle is written to `folder`.
 */
export const startBundledCoordinator = async (
  folder: string,
  args: readonly string[],
): Promise<ChildProcess> => {
  const outFile = join(folder, 'coordinator.mjs')
  const contents = readFileSync(join(here, 'coordinator.ts'), 'utf8')
  const stdin = { contents, resolveDir: here, loader: 'ts' } as const
  await bundle({ program: 'coordinator', outFile, version: '0.0.0', stdin })
  const native = join(folder, 'sqlite.node')
  copyFileSync(join(PREBUILT, `linux-${process.arch}.node`), native)
  const unit = readUnitSettings('drover-coordinator')
  return fork(outFile, [...args, native], {
    execArgv: [...unit.options],
    env: { ...process.env, ...unit.env },
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
}
