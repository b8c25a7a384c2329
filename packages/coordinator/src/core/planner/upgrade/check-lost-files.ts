import {
  type Artifact,
  compareK3sVersions,
  createMessage,
  type Finding,
  type HostView,
  type Message,
  type PlannerInput,
} from '@drover/protocol'
import { finding } from '../finding.ts'

/** The remedy of this message is the command that imports the file. */
export const missingArtifactMessage = ({ name, kind, version, arch }: Artifact): Message =>
  createMessage('finding.artifact-missing', { name, kind, version, arch })

/** `own.binary` is the newest installed binary, which includes one that is staged for an upgrade. */
const mustDownload = ({ arch, online, own }: HostView, file: Artifact): boolean =>
  online.value &&
  file.kind === 'k3s' &&
  file.arch === arch &&
  own.binary !== null &&
  compareK3sVersions(file.version, own.binary.version) > 0

/**
 * Reports the files that the cache has lost, as after a recovery. That is usually no error, because hosts
 * keep their current and previous binaries. But an upgrade would fail, and hold up every repair behind it.
 */
export const checkLostFiles = (
  { spec, view }: Pick<PlannerInput, 'spec' | 'view'>,
  lost: readonly Artifact[],
): readonly Finding[] => {
  const members = Object.values(view.hosts).filter(({ cluster }) => cluster === spec.cluster)
  return lost.map((file) =>
    finding(
      members.some((host) => mustDownload(host, file)) ? 'fatal' : 'note',
      missingArtifactMessage(file),
    ),
  )
}
