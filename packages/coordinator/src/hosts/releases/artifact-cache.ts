import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Artifact, createMessage, type Message } from '@drover/protocol'
import type { DataDir } from '../../system/data-dir.ts'

/** File name suffix of an upload in progress. */
export const PARTIAL_UPLOAD_SUFFIX = '.part'

/**
 * Removes the partial files that an interrupted import left in the artifact cache, and returns how many there
 * were.
 */
export const removePartialUploads = (folder: string): number => {
  const left = readdirSync(folder).filter((name) => name.endsWith(PARTIAL_UPLOAD_SUFFIX))
  for (const name of left) rmSync(join(folder, name), { force: true })
  return left.length
}

/** Whether a listed artifact has its file. Backups of the coordinator hold the list, but not the files. */
export const isInCache = (dataDir: DataDir, { sha256 }: Artifact): boolean =>
  existsSync(join(dataDir.artifacts, sha256))

/** The remedy of this message is the command that imports the file. */
export const missingArtifactMessage = ({ name, kind, version, arch }: Artifact): Message =>
  createMessage('finding.artifact-missing', { name, kind, version, arch })
