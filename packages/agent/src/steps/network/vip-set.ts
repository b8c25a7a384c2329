import { DroverError, serializeVipConfig, VIP_SETTINGS, type VipConfig } from '@drover/protocol'
import * as z from 'zod'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import { HEALTH_CHECK_SCRIPT, renderKeepalivedConfig, renderVipUnit } from '../../core/linux/keepalived.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import {
  hasCurrentVipUnit,
  isVipCheckConfined,
  isVipConfigured,
  missingVipTools,
  readVipMarker,
  VIP_PATHS,
} from '../../host/read/vip.ts'
import { isUnitStopped } from '../../host/units.ts'
import { restoreFiles, SavedFilesSchema, saveFiles } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'
import { checkClusterClaim } from '../preconditions/claim.ts'

type Context = StepContext<'vip.set'>

/** A keepalived that can't read its config exits within this time. */
const STARTUP_WAIT_MS = 1_000

const isSet = async (host: HostReader, vip: VipConfig | null): Promise<boolean> => {
  if (vip !== null)
    return (
      serializeVipConfig(await readVipMarker(host)) === serializeVipConfig(vip) &&
      (await isVipConfigured(host, vip))
    )
  const left = await Promise.all(Object.values(VIP_PATHS).map((path) => host.files.has(path)))
  const unit = await host.units.state(VIP_SETTINGS.unit)
  return !left.includes(true) && isUnitStopped(unit) && unit.load !== 'loaded'
}

const check = async (host: HostReader, { params: { cluster, vip } }: Context): Promise<StepCheckResult> => {
  const mismatch = await checkClusterClaim(host, cluster)
  if (mismatch !== null) return mismatch
  const unit = await host.files.text(VIP_PATHS.unitFile)
  if (unit !== null && !hasDroverHeader(unit))
    return blocked('vip.taken', `${VIP_SETTINGS.unitFile} wasn't written by Drover`)
  const missing = vip === null ? null : await missingVipTools(host)
  if (missing !== null) return blocked('vip.tools', `not installed on this host: ${missing}`)
  return (await isSet(host, vip))
    ? { is: 'satisfied', message: 'its part in the shared address is up to date' }
    : { is: 'needed', message: 'its part in the shared address is another one' }
}

const NotesSchema = z.strictObject({ active: z.boolean(), enabled: z.boolean(), aside: SavedFilesSchema })

const note: StepModule<'vip.set'>['note'] = async (host, { order }) => {
  const unit = await host.units.state(VIP_SETTINGS.unit)
  return {
    active: !isUnitStopped(unit),
    enabled: unit.enabled,
    aside: await saveFiles(host, order, Object.values(VIP_PATHS)),
  }
}

/** Stops and disables keepalived, which removes the virtual IP from the interface. */
const stopKeepalived = async (host: HostWriter): Promise<void> => {
  const unit = await host.units.state(VIP_SETTINGS.unit)
  if (unit.load !== 'loaded') return
  await host.units.stop(VIP_SETTINGS.unit)
  if (unit.enabled) await host.units.disable(VIP_SETTINGS.unit)
}

/** If only the peers changed, a running keepalived is just reloaded, so the virtual IP doesn't move. */
const startKeepalived = async (host: HostWriter, vip: VipConfig): Promise<void> => {
  const unit = await host.units.state(VIP_SETTINGS.unit)
  const isConfined = await isVipCheckConfined(host)
  const isSame = !isUnitStopped(unit) && (await hasCurrentVipUnit(host, vip, isConfined))
  if (!isSame) await stopKeepalived(host)
  // Writing it again would drop its label.
  if (isConfined && !isSame) await host.files.write(VIP_PATHS.checkScript, HEALTH_CHECK_SCRIPT, 0o755)
  await host.files.write(VIP_PATHS.config, renderKeepalivedConfig(vip, isConfined), 0o644)
  await host.files.write(VIP_PATHS.unitFile, renderVipUnit(vip, isConfined), 0o644)
  await host.units.reload()
  await host.units.enable(VIP_SETTINGS.unit)
  if (isSame) await host.tools.change('systemctl', ['reload', VIP_SETTINGS.unit])
  else await host.units.start(VIP_SETTINGS.unit)
  await host.pause(STARTUP_WAIT_MS)
}

/**
 * Configures or removes keepalived. The file that records the applied config is written last, once keepalived
 * has loaded it.
 */
const apply = async (host: HostWriter, { params: { vip } }: Context): Promise<null> => {
  if (vip !== null) {
    await startKeepalived(host, vip)
    await host.files.write(VIP_PATHS.mark, `${serializeVipConfig(vip) ?? ''}\n`, 0o644)
    return null
  }
  await stopKeepalived(host)
  for (const path of Object.values(VIP_PATHS)) await host.files.remove(path)
  await host.units.reload()
  return null
}

const verify: StepModule<'vip.set'>['verify'] = async (host, { params: { vip } }) => {
  if (await isSet(host, vip)) return { address: vip?.address ?? null }
  const { lines } = await host.units.log(VIP_SETTINGS.unit, '')
  throw new DroverError('step.tool', `${VIP_SETTINGS.unit} isn't as Drover left it`, {
    evidence: lines.slice(-20).join('\n'),
  })
}

const undo = async (host: HostWriter, _context: Context, notes: unknown): Promise<void> => {
  const { active, enabled, aside } = NotesSchema.parse(notes)
  await stopKeepalived(host)
  await restoreFiles(host, aside)
  await host.units.reload()
  if (enabled) await host.units.enable(VIP_SETTINGS.unit)
  if (active) await host.units.start(VIP_SETTINGS.unit)
}

/** Configures keepalived to share the virtual IP with the other servers, or removes this host from the group. */
export const vipSetStep: StepModule<'vip.set'> = { check, note, apply, verify, undo }
