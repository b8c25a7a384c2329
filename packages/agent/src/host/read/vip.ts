import {
  DROVER_LAYOUT,
  manifestPath,
  type ReportedFacts,
  VIP_SETTINGS,
  type VipConfig,
  VipConfigSchema,
  serializeVipConfig,
} from '@drover/protocol'
import {
  HEALTH_CHECK_SCRIPT,
  renderKeepalivedConfig,
  renderVipUnit,
  VIP_TOOLS,
} from '../../core/linux/keepalived.ts'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'
import { isUnitStopped } from '../units.ts'
import { readSelinuxMode } from './selinux.ts'

/**
 * The paths of the virtual IP's files. `mark` is the file that records the settings that keepalived was
 * configured with.
 */
export const VIP_PATHS = {
  unitFile: absolutePath(VIP_SETTINGS.unitFile),
  config: absolutePath(VIP_SETTINGS.config),
  checkScript: absolutePath(VIP_SETTINGS.checkScript),
  mark: absolutePath(DROVER_LAYOUT.vip),
} as const

/** Reads the virtual IP settings last applied to this host, or returns null. */
export const readVipMarker = async (host: HostReader): Promise<VipConfig | null> =>
  parseJsonAs(VipConfigSchema, (await host.files.text(VIP_PATHS.mark)) ?? '')

export const isVipCheckConfined = async (host: HostReader): Promise<boolean> =>
  (await readSelinuxMode(host)) !== 'off' ||
  (await host.files.has(absolutePath('/etc/apparmor.d/curl'))) ||
  (await host.files.has(absolutePath('/etc/apparmor.d/usr.bin.curl')))

/** Compares the files whose change takes a restart of keepalived. */
export const hasCurrentVipUnit = async (
  { files }: HostReader,
  vip: VipConfig,
  isConfined: boolean,
): Promise<boolean> =>
  (await files.text(VIP_PATHS.unitFile)) === renderVipUnit(vip, isConfined) &&
  (!isConfined || (await files.text(VIP_PATHS.checkScript)) === HEALTH_CHECK_SCRIPT)

/** Returns true if the keepalived files match these settings and its unit is running, enabled and up to date. */
export const isVipConfigured = async (host: HostReader, vip: VipConfig): Promise<boolean> => {
  const unit = await host.units.state(VIP_SETTINGS.unit)
  const isConfined = await isVipCheckConfined(host)
  return (
    !isUnitStopped(unit) &&
    unit.enabled &&
    !unit.stale &&
    (await hasCurrentVipUnit(host, vip, isConfined)) &&
    (await host.files.text(VIP_PATHS.config)) === renderKeepalivedConfig(vip, isConfined)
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
export const readKubeVipAddress = async (host: HostReader): Promise<string | null> => {
  const text = await host.files.text(absolutePath(manifestPath(VIP_SETTINGS.manifest)))
  return /\{ name: address, value: "([\d.]{7,15})" \}/.exec(text ?? '')?.[1] ?? null
}

const hasAddress = async (host: HostReader, address: string): Promise<boolean> => {
  const { stdout } = await host.tools.read('ip', ['-4', '-o', 'address', 'show', 'to', `${address}/32`])
  return stdout.includes(` ${address}/`)
}

/**
 * Reads the virtual IP's state on this host: the applied settings, whether the host holds the address, and
 * any missing packages.
 */
export const readVip = async (host: HostReader): Promise<ReportedFacts['vip']> => {
  const vip = await readVipMarker(host)
  const lacks = await missingVipTools(host)
  const address = vip?.address ?? (await readKubeVipAddress(host))
  return {
    text: vip !== null && (await isVipConfigured(host, vip)) ? serializeVipConfig(vip) : null,
    holds: address !== null && (await hasAddress(host, address)),
    lacks,
  }
}
