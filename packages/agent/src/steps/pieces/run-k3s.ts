import { DroverError, type ErrorCode, K3S } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { runAsUnit } from '../../host/run-as-unit.ts'
import { isStopped } from '../../host/units.ts'

const LIMIT_S = 100
const MOST_LOOKS = 240

/** A k3s command, the unit to run it in, and the error to throw if it fails. */
export type K3sRun = {
  readonly unit: string
  readonly args: readonly string[]
  readonly fails: { readonly code: ErrorCode; readonly message: string }
}

/** The command of an earlier attempt may still be running. */
const awaitEarlier = async (host: HostWriter, unit: string): Promise<void> => {
  for (let looks = 0; looks < MOST_LOOKS && !isStopped(await host.units.state(unit)); looks += 1)
    await host.pause(500)
}

/**
 * Runs a k3s command to completion in its own unit. The unit outlives the step, because the command must not
 * be interrupted between two files.
 */
export const runK3s = async (host: HostWriter, { unit, args, fails }: K3sRun): Promise<void> => {
  await awaitEarlier(host, unit)
  try {
    await runAsUnit(host.tools, {
      unit,
      options: ['--wait', '--collect'],
      properties: ['WorkingDirectory=/', 'UMask=0077', `RuntimeMaxSec=${String(LIMIT_S)}`],
      command: [K3S.binary, ...args],
    })
  } catch {
    const { lines } = await host.units.log(unit, '')
    throw new DroverError(fails.code, fails.message, { evidence: lines.slice(-40).join('\n') })
  }
}
