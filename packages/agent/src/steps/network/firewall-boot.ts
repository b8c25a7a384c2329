import { FIREWALL_LAYOUT } from '@drover/protocol'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type Attempt, restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { FIREWALL_PATHS } from '../../host/firewall/paths.ts'

/** The firewall's boot configuration before a step: its files and the state of its unit. */
const FirewallBootStateSchema = z.strictObject({
  files: SavedFilesSchema,
  enabled: z.boolean(),
  active: z.boolean(),
})

/** Records the firewall's boot configuration, with rollback copies of its files . */
export const saveFirewallBootState = async (
  host: HostWriter,
  order: Attempt,
): Promise<z.infer<typeof FirewallBootStateSchema>> => {
  const unit = await host.units.state(FIREWALL_LAYOUT.unit)
  const files = await saveFiles(host, order, [FIREWALL_PATHS.active, FIREWALL_PATHS.unitFile])
  return { files, enabled: unit.enabled, active: unit.active === 'active' }
}

/** True if the committed rules are restored at boot and on every restart of nftables.service. */
export const isFirewallEnabledAtBoot = async (host: HostReader): Promise<boolean> => {
  const unit = await host.units.state(FIREWALL_LAYOUT.unit)
  return unit.enabled && unit.active === 'active' && !unit.stale
}

/** Restores the firewall's files, unit and rules to the recorded state. */
export const restoreFirewallBootState = async (host: HostWriter, notes: unknown): Promise<void> => {
  const before = FirewallBootStateSchema.parse(notes)
  const unit = await host.units.state(FIREWALL_LAYOUT.unit)
  if (!before.enabled && unit.enabled) await host.units.disable(FIREWALL_LAYOUT.unit)
  if (!before.active && unit.active === 'active') await host.units.stop(FIREWALL_LAYOUT.unit)
  await restoreFiles(host, before.files)
  await host.units.reload()
  if (before.enabled && !(await host.units.state(FIREWALL_LAYOUT.unit)).enabled)
    await host.units.enable(FIREWALL_LAYOUT.unit)
  await host.firewall.restore()
  await host.firewall.disarm()
  await host.firewall.align()
  if (before.active && (await host.units.state(FIREWALL_LAYOUT.unit)).active !== 'active')
    await host.units.start(FIREWALL_LAYOUT.unit)
}
