import { DroverError, FIREWALL } from '@drover/protocol'
import type { PartsReader, PartsWriter } from '../parts.ts'
import { isStopped } from '../units.ts'
import { FIREWALL_AT } from './at.ts'

const SERVICE = FIREWALL.revertTimer.replace(/\.timer$/, '')

const isArmed = async (host: PartsReader): Promise<boolean> =>
  !isStopped(await host.units.state(FIREWALL.revertTimer))

/**
 * Stops the firewall trial's rollback timer, if there is one, and deletes the rules that it would have
 * loaded.
 */
export const disarm = async (host: PartsWriter): Promise<void> => {
  if (await isArmed(host)) await host.units.stop(FIREWALL.revertTimer)
  await host.files.remove(FIREWALL_AT.revert)
  await host.files.removeEmpty(FIREWALL_AT.state)
}

/** Starts a systemd timer that loads the nft transaction after `windowMs`, even if the agent dies. */
export const armTimer = async (host: PartsWriter, transaction: string, windowMs: number): Promise<void> => {
  await disarm(host)
  await host.files.write(FIREWALL_AT.revert, transaction, 0o600)
  const args = [
    `--unit=${SERVICE}`,
    '--collect',
    '--quiet',
    `--on-active=${String(windowMs)}ms`,
    '--timer-property=AccuracySec=100ms',
  ]
  const ran = await host.tools.change('systemd-run', [...args, '--', 'nft', '-j', '-f', FIREWALL.revert])
  if (ran.code !== 0)
    throw new DroverError('step.tool', "the rollback timer can't be started, so nothing was changed", {
      evidence: ran.stderr,
    })
}
