import { DroverError, VIP, type VipPart, vipText } from '@drover/protocol'
import * as z from 'zod'
import { unitIsOurs } from '../core/k3s/unit.ts'
import { renderKeepalived, renderVipUnit } from '../core/vip/keepalived.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { readClaim } from '../host/read/k3s-marks.ts'
import { isVipKept, missingVipTools, readVipPart, VIP_AT } from '../host/read/vip.ts'
import { isStopped } from '../host/units.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'vip.set'>

/** A keepalived that can't read its config exits within this time. */
const SETTLES = 1_000

const isSet = async (host: HostReader, part: VipPart | null): Promise<boolean> => {
  if (part !== null)
    return vipText(await readVipPart(host)) === vipText(part) && (await isVipKept(host, part))
  const left = await Promise.all(Object.values(VIP_AT).map((path) => host.files.has(path)))
  const unit = await host.units.state(VIP.unit)
  return !left.includes(true) && isStopped(unit) && unit.load !== 'loaded'
}

const check = async (host: HostReader, { params: { cluster, vip } }: Context): Promise<Check> => {
  const claim = await readClaim(host)
  if (claim === null || claim === 'damaged' || claim.cluster !== cluster)
    return blocked('order.claim', `this host doesn't belong to cluster ${cluster}`)
  const unit = await host.files.text(VIP_AT.unitFile)
  if (unit !== null && !unitIsOurs(unit))
    return blocked('vip.taken', `${VIP.unitFile} wasn't written by Drover`)
  const missing = vip === null ? null : await missingVipTools(host)
  if (missing !== null) return blocked('vip.tools', `not installed on this host: ${missing}`)
  return (await isSet(host, vip))
    ? { is: 'satisfied', said: 'its part in the shared address is up to date' }
    : { is: 'needed', said: 'its part in the shared address is another one' }
}

const NotesSchema = z.strictObject({ active: z.boolean(), enabled: z.boolean(), aside: AsideSchema })

const note: StepModule<'vip.set'>['note'] = async (host, { order }) => {
  const unit = await host.units.state(VIP.unit)
  return {
    active: !isStopped(unit),
    enabled: unit.enabled,
    aside: await setAside(host, asideFolder(order), Object.values(VIP_AT)),
  }
}

/** Stops and disables keepalived, which removes the virtual IP from the interface. */
const end = async (host: HostWriter): Promise<void> => {
  const unit = await host.units.state(VIP.unit)
  if (unit.load !== 'loaded') return
  await host.units.stop(VIP.unit)
  if (unit.enabled) await host.units.disable(VIP.unit)
}

/** If only the peers changed, a running keepalived is just reloaded, so the virtual IP doesn't move. */
const begin = async (host: HostWriter, part: VipPart): Promise<void> => {
  const unit = await host.units.state(VIP.unit)
  const isSame = !isStopped(unit) && (await host.files.text(VIP_AT.unitFile)) === renderVipUnit(part)
  if (!isSame) await end(host)
  await host.files.write(VIP_AT.config, renderKeepalived(part), 0o644)
  await host.files.write(VIP_AT.unitFile, renderVipUnit(part), 0o644)
  await host.units.reload()
  await host.units.enable(VIP.unit)
  if (isSame) await host.tools.change('systemctl', ['reload', VIP.unit])
  else await host.units.start(VIP.unit)
  await host.pause(SETTLES)
}

/** The marker file is written last. Until it exists, keepalived may not have loaded the config. */
const apply = async (host: HostWriter, { params: { vip } }: Context): Promise<null> => {
  if (vip !== null) {
    await begin(host, vip)
    await host.files.write(VIP_AT.mark, `${vipText(vip) ?? ''}\n`, 0o644)
    return null
  }
  await end(host)
  for (const path of Object.values(VIP_AT)) await host.files.remove(path)
  await host.units.reload()
  return null
}

const verify: StepModule<'vip.set'>['verify'] = async (host, { params: { vip } }) => {
  if (await isSet(host, vip)) return { address: vip?.address ?? null }
  const { lines } = await host.units.log(VIP.unit, '')
  throw new DroverError('step.tool', `${VIP.unit} isn't as Drover left it`, {
    evidence: lines.slice(-20).join('\n'),
  })
}

const undo = async (host: HostWriter, _context: Context, notes: unknown): Promise<void> => {
  const { active, enabled, aside } = NotesSchema.parse(notes)
  await end(host)
  await putBack(host, aside)
  await host.units.reload()
  if (enabled) await host.units.enable(VIP.unit)
  if (active) await host.units.start(VIP.unit)
}

/**
 * Configures keepalived to share the virtual IP with the other servers, or removes this host from the group.
 */
export const vipSet: StepModule<'vip.set'> = { kind: 'vip.set', check, note, apply, verify, undo }
