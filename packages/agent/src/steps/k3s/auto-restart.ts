import { k3sUnitOf } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'

const UNIT = k3sUnitOf('server')
/**
 * The drop-in that stops systemd from restarting k3s. A reboot removes it from /run, but k3s still doesn't
 * start then, because its unit is also disabled.
 */
const NO_RESTART_DROP_IN = absolutePath('/run/systemd/system/k3s.service.d/90-drover-once.conf')

/** True while systemd only starts k3s on request. */
export const isAutoStartDisabled = (host: HostReader): Promise<boolean> => host.files.has(NO_RESTART_DROP_IN)

/** Stops systemd from starting k3s automatically, whether at boot or after it exits. */
export const disableAutoStart = async (host: HostWriter): Promise<void> => {
  await host.files.write(
    NO_RESTART_DROP_IN,
    '# Written by Drover for one start of k3s.\n[Service]\nRestart=no\n',
    0o644,
  )
  await host.units.reload()
  if ((await host.units.state(UNIT)).enabled) await host.units.disable(UNIT)
}

/** Undoes `disableAutoStart`: systemd restarts k3s when it exits and, if `enabled` is set, starts it at boot. */
export const restoreAutoStart = async (host: HostWriter, enabled: boolean): Promise<void> => {
  await host.files.remove(NO_RESTART_DROP_IN)
  await host.units.reload()
  if (enabled && !(await host.units.state(UNIT)).enabled) await host.units.enable(UNIT)
}
