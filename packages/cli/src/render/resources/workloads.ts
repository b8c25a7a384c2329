import type { ClusterWorkloads } from '@drover/protocol/health'
import { pluralize } from '@drover/protocol/summary'
import { sanitizeLines } from '../../sanitize-text.ts'
import { type OutputFormat, renderList, type ResourceListing } from '../text/list-output.ts'

type Item = ClusterWorkloads['items'][number]

const nameOf = ({ namespace, name }: Item): string => `${namespace}/${name}`

const LISTING: ResourceListing<Item> = {
  name: nameOf,
  none: 'No workloads or volumes.',
  columns: [
    ['KIND', ({ kind }) => kind],
    ['NAME', nameOf],
    ['STATE', ({ state }) => state],
    ['PROBLEM', ({ reason, isExempt }) => reason ?? (isExempt ? 'exempt' : '-')],
  ],
  wide: [
    ['MESSAGE', ({ problem, nextStep }) => (problem === null ? '-' : `${problem}; next: ${nextStep ?? ''}`)],
  ],
}

/** Renders `drover get workloads`. */
export const renderWorkloads = ({ items, omitted }: ClusterWorkloads, output: OutputFormat): string => {
  const isTable = output === 'table' || output === 'wide'
  const more = `${pluralize(omitted, 'more item')} didn't fit. To list all: kubectl get deploy,sts,ds,pvc -A`
  return `${renderList(items, LISTING, output)}${isTable && omitted > 0 ? sanitizeLines([more]) : ''}`
}
