import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { k3sFoldersOf, unusableFolderReason } from '../../k3s/folders.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { type OptionSection, optionSectionsOf } from '../options/options.ts'

const checkSection = ({ path: section, options }: OptionSection): readonly SpecIssue[] => {
  const kubeletOf = (option: string) => ({
    option,
    value: k3sFoldersOf({ 'kubelet-arg': options[option] }).kubelet,
    prefix: 'root-dir ',
    example: '/srv/kubelet',
  })
  const folders = [
    { option: 'data-dir', value: k3sFoldersOf(options).data, prefix: '', example: '/srv/k3s' },
    kubeletOf('kubelet-arg'),
    kubeletOf('kubelet-arg+'),
  ]
  return folders.flatMap(({ option, value, prefix, example }) => {
    const why = value === undefined ? undefined : unusableFolderReason(value)
    if (why === undefined) return []
    const reason = `${prefix}${why}; name a folder for this data alone${option === 'data-dir' ? ': type data-dir:' : ', such as'} ${example}`
    return [{ path: [...section, option], value, reason }]
  })
}

/** Rejects a `data-dir` or a kubelet `root-dir` that an uninstall must not delete in. */
export const checkFolders = (spec: ClusterSpec): readonly SpecIssue[] =>
  optionSectionsOf(spec).flatMap(checkSection)
