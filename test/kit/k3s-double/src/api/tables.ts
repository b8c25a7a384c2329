import { type KubeObject, objectAt, objectListAt, stringOr } from './kube-object.ts'

type Columns = Readonly<Record<string, (object: KubeObject) => string>>

const name = (object: KubeObject): string => object.metadata.name

const readyOf = (pod: KubeObject): string => {
  const all = objectListAt(pod, 'status', 'containerStatuses')
  return `${String(all.filter((one) => one['ready'] === true).length)}/${String(all.length)}`
}

/** The table columns of the resources that clients request as tables. */
const COLUMNS: Readonly<Record<string, Columns>> = {
  addons: {
    Name: name,
    Source: (addon) => stringOr(objectAt(addon, 'spec')['source']),
    Checksum: (addon) => stringOr(objectAt(addon, 'spec')['checksum']),
  },
  pods: { Name: name, Ready: readyOf, Status: (pod) => stringOr(objectAt(pod, 'status')['phase']) },
}

/** Formats a list as a Kubernetes `Table`, or returns null if the resource has no columns defined here. */
export const tableOf = (resource: string, items: readonly KubeObject[]): object | null => {
  const columns = COLUMNS[resource]
  if (columns === undefined) return null
  return {
    kind: 'Table',
    apiVersion: 'meta.k8s.io/v1',
    metadata: {},
    columnDefinitions: Object.keys(columns).map((column) => ({ name: column, type: 'string' })),
    rows: items.map((item) => ({ cells: Object.values(columns).map((cell) => cell(item)), object: null })),
  }
}
