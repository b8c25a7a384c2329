import { globSync } from 'node:fs'
import { join } from 'node:path'
import { NEWEST_KNOWN_K3S_MINOR } from '@drover/protocol'
import { type K3sBinary, nextK3sBinary } from './k3s-binary.ts'
import { connectToLabInternet, type LabInternet, startLabInternet } from './lab-internet.ts'
import { pushArchives, startRegistry } from './mock-registry.ts'
import { publishK3s, setChannel } from './mock-releases.ts'
import { openQuickStart, type QuickStart } from './quick-start.ts'

export type OnlineSpec = Parameters<typeof openQuickStart>[0] & {
  /** Further DNS names with their addresses. */
  readonly records?: Readonly<Record<string, string>>
}

export type OnlineQuickStart = QuickStart & { readonly internet: LabInternet }

/** Lists the image archives in the folder that K3S_REGISTRY_IMAGES names. */
export const registryArchives = (): readonly string[] => {
  const folder = process.env['K3S_REGISTRY_IMAGES'] ?? ''
  return folder === '' ? [] : globSync('*.tar', { cwd: folder }).map((name) => join(folder, name))
}

/**
 * K3S_NEXT_BIN is there for an upgrade. The channel that `drover up` asks for names `k3s`, whatever its
 * version.
 */
const publishReleases = async (internet: LabInternet, k3s: K3sBinary): Promise<void> => {
  if (k3s.isReal && (process.env['K3S_NEXT_BIN'] ?? '') !== '')
    publishK3s(internet, await nextK3sBinary(internet.folder, k3s))
  publishK3s(internet, k3s)
  setChannel(internet, NEWEST_KNOWN_K3S_MINOR, k3s.version)
}

/**
 * Like `openQuickStart`, but `drover up` has no k3s options and the hosts have no images. Both come from the
 * lab's Internet, whose registry has the `registryArchives`.
 */
export const openOnlineQuickStart = async ({
  records = {},
  ...spec
}: OnlineSpec): Promise<OnlineQuickStart> => {
  const hosts = (spec.hosts ?? []).map((host) => ({ ...host, images: false }))
  const tour = await openQuickStart({ ...spec, hosts })
  try {
    const internet = await startLabInternet(tour.lab, {
      folder: join(tour.laptop.home, '../internet'),
      records,
    })
    await publishReleases(internet, tour.k3s)
    await Promise.all([connectToLabInternet(internet), startRegistry(internet)])
    await pushArchives(internet, registryArchives())
    await tour.type(`export NODE_EXTRA_CA_CERTS=${internet.caFile}`)
    const up = tour.blocks.up.replace(` ${tour.laptop.k3sOptions}`, '')
    return { ...tour, internet, blocks: { ...tour.blocks, up } }
  } catch (error) {
    await tour.close()
    throw error
  }
}
