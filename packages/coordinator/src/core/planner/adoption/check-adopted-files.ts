import { createMessage, type Finding, formatNameList, type PlannerInput } from '@drover/protocol'
import { reportedFilesOf } from '../../adoption/file-fields.ts'
import { existingK3sOn, membersToAdopt } from '../cluster-state/adoption-state.ts'
import type { Member } from '../cluster-state/members.ts'
import { hostFiles } from '../desired-state/spec-files.ts'
import { finding } from '../finding.ts'
import { undeliveredFilesOf } from '../host-setup/check-files.ts'
import { fileParamsOf } from '../desired-state/adopted-files.ts'

const namesOf = (members: readonly Member[]): string => formatNameList(members.map(({ name }) => name))

/** The files that k3s reads and the spec lacks. Those that the spec's settings name are reported elsewhere. */
const pathsOutsideSpec = (input: PlannerInput, member: Member): readonly string[] => {
  const known = [...hostFiles(input, member.id), ...undeliveredFilesOf(input, member)].map(({ path }) => path)
  const existing = existingK3sOn(member)
  return (existing === undefined ? [] : reportedFilesOf(existing)).flatMap(({ path }) =>
    known.includes(path) ? [] : [path],
  )
}

const reportedSecretsOf = (input: PlannerInput, member: Member): readonly string[] => {
  const existing = existingK3sOn(member)
  return existing === undefined ? [] : Object.keys(fileParamsOf(input, member, existing).reports ?? {})
}

/** Reports the files that an adoption leaves outside the spec, and the secrets that it collects. */
export const checkAdoptedFiles = (input: PlannerInput): readonly Finding[] => {
  const members = membersToAdopt(input)
  const outside = members.flatMap((member) =>
    pathsOutsideSpec(input, member).map((path) => ({ path, member })),
  )
  const silent = members.filter(
    (member) => existingK3sOn(member) !== undefined && existingK3sOn(member)?.files === undefined,
  )
  const names = [...new Set(members.flatMap((member) => reportedSecretsOf(input, member)))]
    .toSorted()
    .join(', ')
  return [
    ...[...Map.groupBy(outside, ({ path }) => path)].map(([path, all]) =>
      finding(
        'asks',
        createMessage('finding.adopt.file-missing', {
          path,
          hosts: namesOf(all.map(({ member }) => member)),
        }),
      ),
    ),
    ...(silent.length === 0
      ? []
      : [finding('asks', createMessage('finding.adopt.files-unknown', { hosts: namesOf(silent) }))]),
    ...(names === '' ? [] : [finding('note', createMessage('finding.adopt.secrets', { names }))]),
  ]
}
