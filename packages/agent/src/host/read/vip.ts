import {
  DROVER,
  manifestPath,
  type ToldFacts,
  VIP,
  type VipPart,
  VipPartSchema,
  vipText,
} from '@drover/protocol'
import { renderKeepalived, renderVipUnit, VIP_TOOLS } from '../../core/vip/keepalived.ts'
import { jsonAs } from '../../core/parse/json-as.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { isStopped } from '../units.ts'

/** The virtual IP's file paths. The marker records the settings that keepalived was configured with. */
export const VIP_AT = {
  unitFile: absolutePath(VIP.unitFile),
  config: absolutePath(VIP.config),
  mark: absolutePath(DROVER.vip),
} as const

/** Reads the virtual IP settings last applied to this host, or returns null. */
export const readVipPart = async (host: HostReader): Promise<VipPart | null> =>
  jsonAs(VipPartSchema, (await host.files.text(VIP_AT.mark)) ?? '')

/**
 * Returns true if the keepalived files match these settings and its unit is running, enabled and up to date.
 */
export const isVipKept = async (host: HostReader, part: VipPart): Promise<boolean> => {
  const unit = await host.units.state(VIP.unit)
  return (
    !isStopped(unit) &&
    unit.enabled &&
    !unit.stale &&
    (await host.files.text(VIP_AT.unitFile)) === renderVipUnit(part) &&
    (await host.files.text(VIP_AT.config)) === renderKeepalived(part)
  )
}

/**
 * Returns the missing packages that the virtual IP needs, separated by spaces, or null. The names are the
 * same in all distributions.
 */
export const missingVipTools = async (host: HostReader): Promise<string | null> => {
  const missing: string[] = []
  for (const [name, path] of Object.entries(VIP_TOOLS))
    if (!(await host.files.has(absolutePath(path)))) missing.push(name)
  return missing.length === 0 ? null : missing.join(' ')
}

/** Reads the virtual IP from Drover's kube-vip manifest. Returns null if there is no such manifest. */
export const readPodsAddress = async (host: HostReader): Promise<string | null> => {
  const text = await host.files.text(absolutePath(manifestPath(VIP.manifest)))
  return /\{ name: address, value: "([\d.]{7,15})" \}/.exec(text ?? '')?.[1] ?? null
}

const holds = async (host: HostReader, address: string): Promise<boolean> => {
  const { stdout } = await host.tools.read('ip', ['-4', '-o', 'address', 'show', 'to', `${address}/32`])
  return stdout.includes(` ${address}/`)
}

/**
 * Reads the `vip` fact: the applied settings, whether this host holds the virtual IP, and any missing
 * packages.
 */
export const readVip = async (host: HostReader): Promise<ToldFacts['vip']> => {
  const [part, lacks] = [await readVipPart(host), await missingVipTools(host)]
  const address = part?.address ?? (await readPodsAddress(host))
  return {
    text: part !== null && (await isVipKept(host, part)) ? vipText(part) : null,
    holds: address !== null && (await holds(host, address)),
    lacks,
  }
}
