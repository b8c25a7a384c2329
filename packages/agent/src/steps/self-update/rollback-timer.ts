import { AGENT_LAYOUT, AGENT_TRIAL_SECONDS } from '@drover/protocol/agent-update'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { readCurrentRelease } from '../../host/read/agent-release.ts'
import { awaitConnection, releaseFolderOf, switchRelease } from './switch-release.ts'

const TIMER = `${AGENT_LAYOUT.rollbackUnit}.timer`
const TIMER_FILE = absolutePath(`/etc/systemd/system/${TIMER}`)
const TIMER_LINK = absolutePath(`/etc/systemd/system/timers.target.wants/${TIMER}`)
const SERVICE_FILE = absolutePath(`/etc/systemd/system/${AGENT_LAYOUT.rollbackUnit}.service`)
/** When the timer fires, how long the new release gets to show that it is connected. */
const LAST_CHANCE_SECONDS = 10

/** An update that isn't confirmed yet. A rollback by the timer leaves its reason in the file `marker`. */
export type Trial = { readonly from: string; readonly to: string; readonly marker: AbsolutePath }

const serviceText = ({ from, to, marker }: Trial): string => `[Unit]
Description=Roll the Drover agent back to ${from}, unless ${to} is connected
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=${releaseFolderOf(from)}/node ${releaseFolderOf(from)}/children.cjs end-trial ${from} ${to} ${marker}
Restart=on-failure
RestartSec=30
`

// The timer is enabled, so that it starts counting again after a reboot.
const TIMER_TEXT = `[Unit]
Description=Deadline for a new release of the Drover agent

[Timer]
OnActiveSec=${String(AGENT_TRIAL_SECONDS.timer)}
AccuracySec=1

[Install]
WantedBy=timers.target
`

export const isTimerArmed = (host: HostReader): Promise<boolean> => host.files.has(SERVICE_FILE)

export const armTimer = async (host: HostWriter, trial: Trial): Promise<void> => {
  await host.files.write(SERVICE_FILE, serviceText(trial), 0o644)
  await host.files.write(TIMER_FILE, TIMER_TEXT, 0o644)
  // `systemctl enable` makes the same link, but doesn't flush it to disk.
  await host.files.symlink(TIMER_FILE, TIMER_LINK)
  await host.units.reload()
  await host.units.restart(TIMER)
}

export const disarmTimer = async (host: HostWriter): Promise<void> => {
  if (!(await isTimerArmed(host))) return
  if ((await host.units.state(TIMER)).active === 'active') await host.units.stop(TIMER)
  for (const path of [TIMER_LINK, TIMER_FILE, SERVICE_FILE]) await host.files.remove(path)
  await host.units.reload()
}

/** Returns to the previous release, unless someone has installed a third one meanwhile. */
export const rollBack = async (host: HostWriter, { from, to }: Trial): Promise<void> => {
  const current = await readCurrentRelease(host)
  if (current === to || (current === from && (await isTimerArmed(host)))) await switchRelease(host, from)
  await disarmTimer(host)
}

/**
 * Rolls back the update unless the new release is connected. The rollback timer runs this code from the
 * previous release. Like the firewall's rollback timer, it ignores the VETO file.
 */
export const endTrial = async (host: HostWriter, trial: Trial): Promise<string> => {
  if ((await readCurrentRelease(host)) === trial.to) {
    const fault = await awaitConnection(host, LAST_CHANCE_SECONDS)
    if (fault === null) {
      await disarmTimer(host)
      return `${trial.to} is connected, and stays`
    }
    const reason = fault === 'crashed' ? fault : "didn't connect in time"
    // A full disk mustn't prevent the rollback.
    await host.files.write(trial.marker, reason, 0o600).catch(() => undefined)
  }
  await rollBack(host, trial)
  return `the update to ${trial.to} is rolled back`
}
