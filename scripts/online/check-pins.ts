import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ADDON_CHARTS, LAST_K3S_WITH_ETCD_3_5, NEWEST_KNOWN_K3S_MINOR, VIP_SETTINGS } from '@drover/protocol'
import { resticReleaseFor } from '@drover/protocol/volumes'
import { nativeArch } from '../package/arches.ts'
import { downloadAddon, downloadKubeVip } from './download-addons.ts'
import type { Downloads } from './download-folder.ts'
import { downloadK3s, listRelease, resolveChannel } from './download-k3s.ts'
import { downloadRestic } from './download-restic.ts'
import type { PinReport } from './pin-report.ts'

const root = join(import.meta.dirname, '../..')
const ARCHES = ['amd64', 'arm64'] as const

/** The files whose k3s releases users install: the specs that they copy, and the upgrades that plans require. */
const FILES_WITH_RELEASES = [
  'README.md',
  'deploy/examples/*.yaml',
  'deploy/templates/*.yaml',
  'packages/coordinator/src/core/planner/upgrade/check-version-change.ts',
]

export const pinnedK3sReleases = (): readonly string[] => {
  const named = globSync(FILES_WITH_RELEASES, { cwd: root }).flatMap(
    (file) => readFileSync(join(root, file), 'utf8').match(/v\d+\.\d+\.\d+\+k3s\d+/g) ?? [],
  )
  return [...new Set([LAST_K3S_WITH_ETCD_3_5, ...named])].toSorted()
}

/** Returns the release that `drover up` installs, or null if its channel names none. */
const checkChannels = async ({ check }: PinReport): Promise<string | null> => {
  const found: { version: string | null } = { version: null }
  await check(`k3s channel ${NEWEST_KNOWN_K3S_MINOR}`, async () => {
    const version = await resolveChannel(NEWEST_KNOWN_K3S_MINOR)
    if (!version.startsWith(`${NEWEST_KNOWN_K3S_MINOR}.`)) throw new Error(`it names ${version}`)
    found.version = version
    return version
  })
  await check('k3s channel stable', async () => {
    const version = await resolveChannel('stable')
    const isNewer = Number(version.split('.')[1]) > Number(NEWEST_KNOWN_K3S_MINOR.split('.')[1])
    return isNewer ? `${version}, which is newer than any minor version that Drover has run` : version
  })
  return found.version
}

/** Checks each pin against its publisher, and downloads what the tests need. Returns false if k3s is missing. */
export const checkPins = async (report: PinReport, to: Downloads): Promise<boolean> => {
  const { check } = report
  const newest = await checkChannels(report)
  for (const version of new Set([...pinnedK3sReleases(), ...(newest === null ? [] : [newest])]))
    await check(`k3s release ${version}`, async () => {
      for (const arch of ARCHES) await listRelease(version, arch)
      return `it has a binary and images for ${ARCHES.join(' and ')}`
    })
  const hasK3s = newest !== null && (await check(`download of k3s ${newest}`, () => downloadK3s(newest, to)))
  for (const arch of ARCHES) {
    const release = resticReleaseFor(arch)
    const path = arch === nativeArch() ? to.RESTIC_BIN : `${to.RESTIC_BIN}-${arch}`
    await check(release.name, () => downloadRestic(release, path))
  }
  const k3s = newest ?? `${NEWEST_KNOWN_K3S_MINOR}.0`
  for (const [name, { version }] of Object.entries(ADDON_CHARTS))
    await check(`add-on ${name} ${version}`, () => downloadAddon(name, k3s, to))
  await check(`image ${VIP_SETTINGS.image}`, () => downloadKubeVip(to))
  return hasK3s
}
