import { manifestPath, MANIFESTS_DIR, Sha256Schema } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../../core/json.ts'
import type { HostReader } from '../../host.ts'
import { type AbsolutePath, absolutePath, joinPath, parentFolderOf } from '../../path.ts'

/**
 * The folder with an add-on's last working manifest and cached chart. It is among k3s's data, and goes with
 * it.
 */
export const workingCopyFolder = (name: string): AbsolutePath =>
  joinPath(joinPath(parentFolderOf(absolutePath(MANIFESTS_DIR)), 'drover-rollback'), name)

export const workingManifestPath = (name: string): AbsolutePath =>
  joinPath(workingCopyFolder(name), 'manifest')

export const rollbackNotePath = (name: string): AbsolutePath =>
  joinPath(workingCopyFolder(name), 'rolled-back.json')

/** Says whether the working copy of an add-on's manifest is the one in use. */
export const readWorkingCopyState = async (
  host: HostReader,
  name: string,
): Promise<'absent' | 'in-use' | 'replaced'> => {
  const copy = await host.files.sha256(workingManifestPath(name))
  if (copy === null) return 'absent'
  return copy === (await host.files.sha256(absolutePath(manifestPath(name)))) ? 'in-use' : 'replaced'
}

/** The lines of a rendered HelmChart that say which chart it installs. An archive has its version in its name. */
const readChartLines = async (host: HostReader, path: AbsolutePath): Promise<string | undefined> =>
  (await host.files.text(path))?.match(/^ {2}(?:chart|version): .*(?:\n {4}.*)*/gm)?.join()

export const hasChartVersionChanged = async (host: HostReader, name: string): Promise<boolean> =>
  (await readChartLines(host, workingManifestPath(name))) !==
  (await readChartLines(host, absolutePath(manifestPath(name))))

const RollbackNoteSchema = z.lazy(() => z.object({ sha256: Sha256Schema, said: z.string().max(400) }))

/** Returns which manifest was rolled back and why, or null. */
export const readRollbackNote = async (
  host: HostReader,
  name: string,
): Promise<z.infer<typeof RollbackNoteSchema> | null> =>
  parseJsonAs(RollbackNoteSchema, (await host.files.text(rollbackNotePath(name))) ?? '')
