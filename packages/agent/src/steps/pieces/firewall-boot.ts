import { FIREWALL } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { AsideSchema, putBack, setAside } from './set-aside.ts'
import { FIREWALL_AT } from '../../host/firewall/at.ts'

/** The firewall's boot configuration before a step: its files and the state of its unit. */
export const BootNotesSchema = z.strictObject({
  files: AsideSchema,
  enabled: z.boolean(),
  active: z.boolean(),
})

/** Records the firewall's boot configuration, with rollback copies of its files in `folder`. */
export const noteBoot = async (
  host: HostWriter,
  folder: AbsolutePath,
): Promise<z.infer<typeof BootNotesSchema>> => {
  const unit = await host.units.state(FIREWALL.unit)
  const files = await setAside(host, folder, [FIREWALL_AT.active, FIREWALL_AT.unitFile])
  return { files, enabled: unit.enabled, active: unit.active === 'active' }
}

/** True if the committed rules are restored at boot and on every restart of nftables.service. */
export const isBootSet = async (host: HostReader): Promise<boolean> => {
  const unit = await host.units.state(FIREWALL.unit)
  return unit.enabled && unit.active === 'active' && !unit.stale
}

/** Restores the firewall's files, unit and rules to the recorded state. */
export const restoreBoot = async (host: HostWriter, notes: unknown): Promise<void> => {
  const was = BootNotesSchema.parse(notes)
  const unit = await host.units.state(FIREWALL.unit)
  if (!was.enabled && unit.enabled) await host.units.disable(FIREWALL.unit)
  if (!was.active && unit.active === 'active') await host.units.stop(FIREWALL.unit)
  await putBack(host, was.files)
  await host.units.reload()
  if (was.enabled && !(await host.units.state(FIREWALL.unit)).enabled) await host.units.enable(FIREWALL.unit)
  await host.firewall.restore()
  await host.firewall.disarm()
  await host.firewall.align()
  if (was.active && (await host.units.state(FIREWALL.unit)).active !== 'active')
    await host.units.start(FIREWALL.unit)
}
