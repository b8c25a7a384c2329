import { execFile } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { formatPublicKey } from '@drover/protocol/node'
import { writeProfileFile } from '../packages/cli/src/client/profile-file.ts'
import { bundle } from '../scripts/bundle/bundle.ts'
import { ManyClusters } from '../test/kit/coordinator/many-clusters.ts'
import { type BenchRow, median } from './row.ts'

const RUNS = 15

/** Returns the user and system time of a program and its children, in ms. */
const measureCpu = async (home: string, argv: readonly string[]): Promise<number> => {
  const env = {
    PATH: '/usr/bin:/bin',
    HOME: home,
    DROVER_NODE: process.execPath,
    DROVER_PROFILE: join(home, 'profile.json'),
    TIMEFORMAT: '%3U %3S',
  }
  const { stderr } = await promisify(execFile)('bash', ['-c', 'time "$@" &>/dev/null', '-', ...argv], { env })
  return stderr.split(' ').reduce((sum, seconds) => sum + Number(seconds) * 1000, 0)
}

/** Runs the bundled `drover status` through its launcher, in turns with an empty Node. */
const measure = async (): Promise<readonly BenchRow[]> => {
  const { coordinator, admin: token } = await ManyClusters.create(1)
  const { root, app, context } = coordinator
  try {
    const url = await app.listen({ host: '127.0.0.1', port: 0 })
    const key = formatPublicKey(context.keys.signing.publicKey)
    writeProfileFile({ version: 1, url, pin: context.keys.pin, key, token }, join(root, 'profile.json'))
    await bundle({ program: 'cli', outFile: join(root, 'drover.cjs'), version: context.version })
    copyFileSync(new URL('../deploy/launcher.sh', import.meta.url), join(root, 'drover'))
    const status: number[] = []
    const empty: number[] = []
    for (let run = 0; run < RUNS; run += 1) {
      status.push(await measureCpu(root, ['sh', join(root, 'drover'), 'status']))
      empty.push(await measureCpu(root, [process.execPath, '-e', '0']))
    }
    return [
      {
        name: `CPU time of drover status; ${median(empty).toFixed(0)} ms for an empty Node`,
        value: `${median(status).toFixed(0)} ms`,
        ratio: (median(status) / median(empty)).toFixed(1),
        limit: '5 times',
        k3s: 'none: scripted hosts',
      },
    ]
  } finally {
    await coordinator.remove()
  }
}

/** It needs root. A status that gets no answer would ask the scripted hosts, whose addresses aren't ours. */
export const measureCommandStart = async (): Promise<readonly BenchRow[]> => {
  const argv = [
    '--net',
    'sh',
    '-c',
    'ip link set lo up && exec "$@"',
    '-',
    process.execPath,
    import.meta.filename,
  ]
  return JSON.parse((await promisify(execFile)('unshare', argv)).stdout) as readonly BenchRow[]
}

if (import.meta.main) process.stdout.write(JSON.stringify(await measure()))
