import type { AbsolutePath } from '../../host/path.ts'
import type { HostReader } from '../../host/host.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import { k3sPrograms, readK3sInstallRecord, unitFileOf } from '../../host/read/k3s-markers.ts'

/** Lists k3s's unit files, and the given scripts, that exist without Drover's header. */
export const findForeignUnitsAndScripts = async (
  host: HostReader,
  scripts: readonly AbsolutePath[] = [],
): Promise<readonly string[]> => {
  const found: string[] = []
  for (const path of [unitFileOf('server'), unitFileOf('agent'), ...scripts]) {
    const text = await host.files.text(path)
    if (text !== null && !hasDroverHeader(text)) found.push(path)
  }
  return found
}

/** True if the host has a k3s binary, and Drover has no record of installing one. */
export const hasUnrecordedBinary = async (host: HostReader): Promise<boolean> =>
  (await readK3sInstallRecord(host)) === null && host.files.has(k3sPrograms(host).binary)
