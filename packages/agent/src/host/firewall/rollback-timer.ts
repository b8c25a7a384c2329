import { DroverError, FIREWALL_LAYOUT } from '@drover/protocol'
import type { BaseHostReader, BaseHostWriter } from '../subsystems.ts'
import { isUnitStopped } from '../units.ts'
import { FIREWALL_PATHS } from './paths.ts'

const SERVICE = FIREWALL_LAYOUT.revertTimer.replace(/\.timer$/, '')

const isArmed = async (host: BaseHostReader): Promise<boolean> =>
  !isUnitStopped(await host.units.state(FIREWALL_LAYOUT.revertTimer))

/**
 * Stops the firewall trial's rollback timer, if there is one, and deletes the rules that it would have
 * loaded.
 */
export const disarmRollbackTimer = async (host: BaseHostWriter): Promise<void> => {
  if (await isArmed(host)) await host.units.stop(FIREWALL_LAYOUT.revertTimer)
  await host.files.remove(FIREWALL_PATHS.revert)
  await host.files.removeEmpty(FIREWALL_PATHS.state)
}

/** Starts a systemd timer that loads the nft transaction after `windowMs`, even if the agent dies. */
export const armRollbackTimer = async (
  host: BaseHostWriter,
  transaction: string,
  windowMs: number,
): Promise<void> => {
  await disarmRollbackTimer(host)
  await host.files.write(FIREWALL_PATHS.revert, transaction, 0o600)
  const args = [
    `--unit=${SERVICE}`,
    '--collect',
    '--quiet',
    `--on-active=${String(windowMs)}ms`,
    '--timer-property=AccuracySec=100ms',
  ]
  const ran = await host.tools.change('systemd-run', [
    ...args,
    '--',
    'nft',
    '-j',
    '-f',
    FIREWALL_LAYOUT.revert,
  ])
  if (ran.code !== 0)
    throw new DroverError('step.tool', "the rollback timer can't be started, so nothing was changed", {
      evidence: ran.stderr,
    })
}
