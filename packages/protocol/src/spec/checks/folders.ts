import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { k3sFoldersOf, unusableFolderReason } from '../../systems/folders.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

type Section = readonly [path: readonly string[], options: Readonly<Record<string, unknown>> | undefined]

const checkSection = ([section, options = {}]: Section): readonly SpecIssue[] => {
  const { data, kubelet } = k3sFoldersOf(options)
  const folders = [
    { option: 'data-dir', value: data, prefix: '', example: '/srv/k3s' },
    { option: 'kubelet-arg', value: kubelet, prefix: 'root-dir ', example: '/srv/kubelet' },
  ]
  return folders.flatMap(({ option, value, prefix, example }) => {
    const why = value === undefined ? undefined : unusableFolderReason(value)
    if (why === undefined) return []
    const reason = `${prefix}${why}; name a folder for this data alone${option === 'data-dir' ? ': type data-dir:' : ', such as'} ${example}`
    return [{ path: [...section, option], value, reason }]
  })
}

/** Rejects a `data-dir` or a kubelet `root-dir` that an uninstall must not delete in. */
export const checkFolders = (spec: ClusterSpec): readonly SpecIssue[] => {
  const sections: readonly Section[] = [
    [['options'], spec.options],
    [['serverOptions'], spec.serverOptions],
    [['agentOptions'], spec.agentOptions],
    ...Object.entries(spec.nodes ?? {}).map(([name, node]): Section => [
      ['nodes', name, 'options'],
      node.options,
    ]),
  ]
  return sections.flatMap(checkSection)
}
