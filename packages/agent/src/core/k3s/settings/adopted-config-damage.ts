import { type ConfigEntry, parseK3sConfigFile } from './config-file.ts'
import { FLAG_KINDS } from './flag-table.ts'
import { isComponentArg } from './flags.ts'

/*
 * Finds the mistakes that Drover 0.1.0 made in 60-adopted.yaml when it took over a running k3s. It read
 * `--kubelet-arg=--max-pods=77` as two flags and wrote `kubelet-arg: "true"` plus a stray `max-pods` key,
 * which makes k3s exit at its next start. It also kept `with-node-id` although the node name already had the
 * ID, and gave dual-stack servers only one address.
 */

const isSplitArg = ({ key, values }: ConfigEntry): boolean =>
  isComponentArg(key) && values?.includes('true') === true

const hasEntry = (entries: readonly ConfigEntry[], name: string): boolean =>
  entries.some(({ key }) => key === name)

const repeatsNodeId = (entries: readonly ConfigEntry[]): boolean =>
  !hasEntry(entries, 'node-name') &&
  entries.some(({ key, values }) => key === 'with-node-id' && values?.[0] === 'true')

const lacksSecondAddress = (entries: readonly ConfigEntry[]): boolean =>
  !hasEntry(entries, 'node-ip') &&
  entries.some(({ key, values }) => key === 'cluster-cidr' && values?.length === 2)

/**
 * Returns the damaged keys of 60-adopted.yaml. Beside a split argument, a key that k3s doesn't know is its
 * rest.
 */
export const findDamagedKeys = (adopted: string): readonly string[] => {
  const entries = parseK3sConfigFile(adopted)
  const split = entries.some(isSplitArg)
    ? entries.filter((one) => isSplitArg(one) || !FLAG_KINDS.has(one.key))
    : []
  return [
    ...split.map(({ key }) => key),
    ...(repeatsNodeId(entries) ? ['with-node-id'] : []),
    ...(lacksSecondAddress(entries) ? ['node-ip'] : []),
  ].toSorted()
}
