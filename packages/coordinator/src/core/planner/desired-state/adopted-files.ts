import type { ExistingK3s, PlannerInput } from '@drover/protocol'
import {
  type FileOrder,
  type RegistriesSpec,
  renderRegistries,
  SECRET_OPTIONS_PATH,
} from '@drover/protocol/files'
import { pickRevisions, type SecretRevisions } from '@drover/protocol/secrets'
import { parseRegistries, reportedFilesOf } from '../../adoption/file-fields.ts'
import { existingK3sOn, isToBeAdopted } from '../cluster-state/adoption-state.ts'
import type { Member } from '../cluster-state/members.ts'
import { fileOrdersFor, hostFiles } from './spec-files.ts'

const hasContent = (existing: ExistingK3s, path: string, content: string): boolean =>
  reportedFilesOf(existing).some(
    (file) =>
      file.path === path &&
      file.content !== undefined &&
      (file.content === content ||
        (file.option === 'registries' &&
          renderRegistries(parseRegistries(file.content) as RegistriesSpec) === content)),
  )

/**
 * The spec's files that the adoption of a host takes over as they are, and the drop-in with its secret
 * options. Any other file is delivered afterwards, like a changed one. Empty for a host that isn't to be
 * adopted.
 */
export const adoptedFilesOf = (input: PlannerInput, member: Member): readonly FileOrder[] => {
  const existing = isToBeAdopted(input, member) ? existingK3sOn(member) : undefined
  if (existing === undefined) return []
  const present = hostFiles(input, member.id).flatMap(({ path, content }) =>
    path === SECRET_OPTIONS_PATH || hasContent(existing, path, content) ? [path] : [],
  )
  return fileOrdersFor(input, member.id).filter(({ path }) => present.includes(path))
}

type FileParams = {
  readonly files?: readonly FileOrder[]
  readonly reports?: SecretRevisions
  readonly secrets?: SecretRevisions
}

/**
 * Returns the `k3s.adopt` params for files. The host reports the secrets that it already has, and receives
 * the other secrets.
 */
export const fileParamsOf = (
  input: PlannerInput,
  member: Member,
  { secrets: own = [] }: ExistingK3s,
): FileParams => {
  const files = adoptedFilesOf(input, member)
  const all: SecretRevisions = Object.fromEntries(
    files.flatMap(({ secrets = {} }) => Object.entries(secrets)),
  )
  const reports = pickRevisions(all, own)
  const secrets = pickRevisions(
    all,
    Object.keys(all).filter((name) => !own.includes(name)),
  )
  return Object.fromEntries(
    Object.entries({ files, reports, secrets }).filter(([, value]) => Object.keys(value).length > 0),
  )
}
