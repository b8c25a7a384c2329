import { DroverError, FIREWALL_LAYOUT } from '@drover/protocol'
import { runAsUnit } from '../transient-units.ts'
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
  // The transaction file exists only if a crash has left it behind.
  for (const path of [FIREWALL_PATHS.revert, FIREWALL_PATHS.transaction]) await host.files.remove(path)
  await host.files.removeEmpty(FIREWALL_PATHS.folder)
}

/** Starts a systemd timer that loads the nft transaction after `windowMs`, even if the agent dies. */
export const armRollbackTimer = async (
  host: BaseHostWriter,
  transaction: string,
  windowMs: number,
): Promise<void> => {
  await disarmRollbackTimer(host)
  await host.files.write(FIREWALL_PATHS.revert, transaction, 0o600)
  await runAsUnit(host.tools, {
    unit: SERVICE,
    options: ['--collect', `--on-active=${String(windowMs)}ms`, '--timer-property=AccuracySec=100ms'],
    properties: [],
    command: ['nft', '-j', '-f', FIREWALL_LAYOUT.revert],
  }).catch((error: unknown) => {
    if (!(error instanceof DroverError)) throw error
    throw new DroverError('step.tool', "the rollback timer can't be started, so nothing was changed", {
      evidence: error.evidence,
    })
  })
}
