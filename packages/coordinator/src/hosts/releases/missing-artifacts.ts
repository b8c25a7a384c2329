import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Artifact, createMessage, type Message } from '@drover/protocol'
import type { DataDir } from '../../system/data-dir.ts'

/** Whether a listed artifact has its file. Backups of the coordinator hold the list, but not the files. */
export const isInCache = (dataDir: DataDir, { sha256 }: Artifact): boolean =>
  existsSync(join(dataDir.artifacts, sha256))

/** The remedy of this message is the command that imports the file. */
export const missingArtifactMessage = ({ name, kind, version, arch }: Artifact): Message =>
  createMessage('finding.artifact-missing', { name, kind, version, arch })
