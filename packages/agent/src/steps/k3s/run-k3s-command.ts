import { DroverError, type ErrorCode, TIME_LIMITS_MS } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { isUnitStopped } from '../../host/units.ts'
import { poll } from '../../host/poll.ts'
import { k3sPrograms } from '../../host/read/k3s-markers.ts'

const TIMEOUT_SECONDS = TIME_LIMITS_MS.program / 1000
const MAX_POLLS = 240

/** A k3s command, the unit to run it in, and the error to throw if it fails. */
export type K3sCommand = {
  readonly unit: string
  readonly args: readonly string[]
  readonly fails: { readonly code: ErrorCode; readonly message: string }
}

/** Waits for the unit to stop, because an earlier attempt's command may still be running in it. */
const waitForEarlierRun = async (host: HostWriter, unit: string): Promise<void> => {
  await poll(host, { intervalMs: 500, retries: MAX_POLLS }, async () =>
    isUnitStopped(await host.units.state(unit)),
  )
}

/**
 * Runs a k3s command to completion in its own unit. The unit outlives the step, because the command must not
 * be interrupted between two files.
 */
export const runK3sCommand = async (host: HostWriter, { unit, args, fails }: K3sCommand): Promise<void> => {
  await waitForEarlierRun(host, unit)
  const { code, stdout, stderr } = await host.units.run({
    title: `k3s ${args.slice(0, 2).join(' ')}`,
    unit,
    command: [k3sPrograms(host).binary, ...args],
    properties: ['WorkingDirectory=/', 'UMask=0077'],
    limitSeconds: TIMEOUT_SECONDS,
  })
  if (code === 0) return
  const evidence = `${stdout}\n${stderr}`.trim().split('\n').slice(-40).join('\n')
  throw new DroverError(fails.code, fails.message, { evidence })
}
