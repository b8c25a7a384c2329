import { DEFAULT_REBOOT_TIMEOUT_MINUTES, type HostReboot } from '@drover/protocol/maintenance'
import { formatDuration } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { confirmReboot, type MaintenanceFlags } from './run-plan.ts'
import { shouldFollow } from '../input/shared-options.ts'
import { Pending, waitFor } from '../client/wait-for.ts'

type Flags = MaintenanceFlags & { readonly ifNeeded?: boolean; readonly timeout?: number }

const awaitReturn = (io: Io, { id, host }: HostReboot, minutes: number): Promise<HostReboot> => {
  const limitMs = minutes * 60_000
  return waitFor(io, {
    what: host,
    poll: async () => {
      const reboot = await io
        .client()
        .call('maintenance.read-reboot', { params: { name: host, id: id ?? '' } })
      printResult(io, { reboot })
      return reboot.state === 'rebooting' ? new Pending() : reboot
    },
    limitMs,
    onTimeout: () =>
      new CliError(1, `${host} hasn't returned from its reboot after ${formatDuration(limitMs)}`, {
        remedy: `Check its console and power. To see whether it is back: drover describe host ${host}`,
      }),
  })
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
