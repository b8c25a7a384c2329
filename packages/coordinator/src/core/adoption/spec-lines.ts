import { type ClusterSpec, datastoreOf } from '@drover/protocol'
import type { HostSettings } from './adoptable-host.ts'
import { settingFieldsOf } from './setting-fields.ts'
import { specDocumentOf } from './write-spec.ts'

/** The fields that add these settings to a spec, as YAML on one line. Null if a spec holds none of them. */
export const specLinesFor = (hosts: readonly HostSettings[], spec: ClusterSpec): string | null => {
  const fields = settingFieldsOf(hosts, { version: spec.k3s.version, isEtcd: datastoreOf(spec) === 'etcd' })
  return fields.length === 0
    ? null
    : specDocumentOf(fields)
        .toString({ collectionStyle: 'flow', lineWidth: 0, flowCollectionPadding: false })
        .trim()
}
