import { DEFAULT_REBOOT_TIMEOUT_MINUTES, type HostReboot } from '@drover/protocol/maintenance'
import { formatDuration } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { retryThroughOutage } from '../client/retry-through-outage.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { confirmReboot, type MaintenanceFlags } from './run-plan.ts'
import { shouldFollow } from '../input/shared-options.ts'

const POLL_INTERVAL_MS = 1000
const HEARTBEAT_MS = 30_000

type Flags = MaintenanceFlags & { readonly ifNeeded?: boolean; readonly timeout?: number }

const awaitReturn = async (io: Io, { id, host }: HostReboot, minutes: number): Promise<HostReboot> => {
  const began = io.now()
  for (let printedAt = began; ; await io.sleep(POLL_INTERVAL_MS)) {
    const params = { name: host, id: id ?? '' }
    const reboot = await retryThroughOutage(io, () => io.client().call('maintenance.read-reboot', { params }))
    printResult(io, { reboot })
    if (reboot.state !== 'rebooting') return reboot
    const waited = formatDuration(io.now() - began)
    if (io.now() - began > minutes * 60_000)
      throw new CliError(1, `${host} hasn't returned from its reboot after ${waited}`, {
        remedy: `Check its console and power. To see whether it is back: drover describe host ${host}`,
      })
    if (io.now() - printedAt < HEARTBEAT_MS) continue
    io.out(`still waiting for ${host} after ${waited}\n`)
    printedAt = io.now()
  }
}

/** Reboots a host that is in no cluster. That needs no plan, because there is nothing to drain. */
export const rebootFreeHost = async (io: Io, name: string, flags: Flags): Promise<void> => {
  const request = (dryRun: boolean): Promise<HostReboot> =>
    io
      .client()
      .call('maintenance.reboot-host', { params: { name }, body: { ifNeeded: flags.ifNeeded, dryRun } })
  const checked = await request(true)
  printResult(io, { reboot: checked })
  if (checked.state === 'not-needed') return io.out(`${name} needs no reboot.\n`)
  io.out(`${name} is in no cluster, so it reboots without a drain.\n`)
  if (flags.dryRun === true) return
  await confirmReboot(io, `Reboot ${name}?`, flags)
  const started = await request(false)
  printResult(io, { reboot: started })
  if (started.id === null) return io.out(`${name} needs no reboot.\n`)
  if (!shouldFollow(io, flags))
    return io.out(`Requested a reboot of ${name}; follow it with: drover get hosts\n`)
  io.out(`Rebooting ${name}.\n`)
  const ended = await awaitReturn(io, started, flags.timeout ?? DEFAULT_REBOOT_TIMEOUT_MINUTES)
  throwIfFailed(ended)
  io.out(`Done: ${name} is back after ${formatDuration((ended.endedAt ?? 0) - (ended.startedAt ?? 0))}.\n`)
}

const throwIfFailed = ({ state, host, message, remedy }: HostReboot): void => {
  if (state === 'failed')
    throw new CliError(1, `${host} wasn't rebooted: ${sanitizeLine(message ?? '')}`, {
      remedy: remedy ?? `Try again with: drover reboot ${host}`,
    })
}
