import { K3S_LAYOUT, type Role, type ReportedFacts } from '@drover/protocol'
import { parseKeptSettings } from '../../core/k3s/settings/kept-settings.ts'
import { overriddenConfigKeys, type DropIn } from '../../core/k3s/settings/config-file.ts'
import { serviceOverrides } from '../../core/k3s/settings/service-changes.ts'
import { isConfigDropIn, readK3sService } from '../../core/k3s/settings/startup.ts'
import type { HostReader } from '../../host/host.ts'
import { HOST_PATHS, readCredentialsMarker } from '../../host/read/k3s-markers.ts'
import { fileSourceOf } from '../../host/read/k3s-settings.ts'
import { readFileRecord } from '../../host/read/spec-files.ts'
import { readK3sRole } from './k3s.ts'
import type { FactReader } from './reader.ts'
import { findDamagedKeys } from '../../core/k3s/settings/adopted-config-damage.ts'

type Faults = Pick<NonNullable<ReportedFacts['config']>, 'serviceOverrides' | 'damaged' | 'kept'>

const readFaults = async (host: HostReader, role: Role): Promise<Faults> => {
  const overrides = serviceOverrides(await readK3sService(fileSourceOf(host), role))
  const adopted = await fileSourceOf(host).text(K3S_LAYOUT.adopted)
  const damaged = findDamagedKeys(adopted)
  const kept = parseKeptSettings(adopted)
  return {
    ...(Object.keys(kept).length === 0 ? {} : { kept }),
    ...(Object.keys(overrides).length === 0 ? {} : { serviceOverrides: overrides }),
    ...(damaged.length === 0 ? {} : { damaged }),
  }
}

const readWrittenFiles = async (
  host: HostReader,
): Promise<Pick<NonNullable<ReportedFacts['config']>, 'files'>> => {
  const entries = Object.entries((await readFileRecord(host)).files)
  const files = entries.map(([path, { onDisk: _private, ...version }]) => [path, version] as const)
  return files.length === 0 ? {} : { files: Object.fromEntries(files) }
}

/**
 * Reads Drover's k3s config drop-in and the settings that override it. Also reports any damage to an adopted
 * k3s's config, and which versions of the cluster's tokens and keys the host has.
 */
export const readK3sConfigFact: FactReader<'config'> = async (host) => {
  const text = await host.files.text(HOST_PATHS.dropIn)
  if (text === null) return null
  const files = fileSourceOf(host)
  const ours = { name: K3S_LAYOUT.dropIn.slice(K3S_LAYOUT.dropIns.length + 1), text }
  const written = await readWrittenFiles(host)
  const later = (await files.list(K3S_LAYOUT.dropIns)).filter(
    (name) =>
      name > ours.name &&
      isConfigDropIn(name) &&
      written.files?.[`${K3S_LAYOUT.dropIns}/${name}`] === undefined,
  )
  const others: readonly DropIn[] = await Promise.all(
    later.map(async (name) => ({ name, text: await files.text(`${K3S_LAYOUT.dropIns}/${name}`) })),
  )
  const [{ held }, role] = await Promise.all([readCredentialsMarker(host), readK3sRole(host)])
  const faults = role === null ? {} : await readFaults(host, role)
  return {
    text: text.slice(0, 32_768),
    overridden: overriddenConfigKeys(ours, others),
    held,
    ...written,
    ...faults,
  }
}
