import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { normalizeImageName } from '../../../packages/cli/src/bundle/find-images.ts'
import { stdoutOrThrow } from '../command.ts'
import { type ArchivedImage, imagesInArchive } from './image-archive.ts'
import { curlOnceUp, type LabInternet, REGISTRY_PORT, startService } from './lab-internet.ts'

const ADDRESS = `127.0.0.1:${REGISTRY_PORT}`
const PUSH_TIMEOUT_MS = 600_000

/**
 * Starts Debian's docker-registry, empty. It answers under every name of the outside machine, such as Docker
 * Hub's.
 */
export const startRegistry = async ({ lab, folder }: LabInternet): Promise<void> => {
  const config = join(folder, 'registry.yml')
  const settings = {
    version: '0.1',
    log: { level: 'warn', accesslog: { disabled: true } },
    storage: { filesystem: { rootdirectory: join(folder, 'registry') } },
    http: { addr: ADDRESS },
  }
  writeFileSync(config, JSON.stringify(settings))
  startService(lab.stranger, folder, ['docker-registry', 'serve', config])
  await curlOnceUp(lab.stranger, `http://${ADDRESS}/v2/`)
}

const pushImage = async ({ lab }: LabInternet, { name, source }: ArchivedImage): Promise<void> => {
  const target = normalizeImageName(name).replace(/^[^/]+/, `docker://${ADDRESS}`)
  const argv = ['skopeo', 'copy', '--insecure-policy', '--dest-tls-verify=false', source, target]
  stdoutOrThrow(argv, await lab.stranger.exec(argv, { timeoutMs: PUSH_TIMEOUT_MS }))
}

/** Pushes every image of the archives, which have the format of `docker save`. */
export const pushArchives = async (internet: LabInternet, archives: readonly string[]): Promise<void> => {
  for (const archive of archives)
    for (const image of await imagesInArchive(archive)) await pushImage(internet, image)
}

/** Makes the registry answer 429 to each request for a manifest, or ends that. */
export const setRateLimited = ({ folder }: LabInternet, isLimited: boolean): void => {
  const marker = join(folder, 'rate-limited')
  if (isLimited) writeFileSync(marker, '')
  else rmSync(marker, { force: true })
}
