export const clusterNameFromSpec = (spec: string): string =>
  /^cluster:\s*["']?([\w-]+)/m.exec(spec)?.[1] ?? 'unnamed'

/** Returns the first of `home`, `home-2`, `home-3`, … that is not taken. */
export const suggestClusterName = (taken: readonly string[]): string => {
  let name = 'home'
  for (let number = 2; taken.includes(name); number += 1) name = `home-${String(number)}`
  return name
}

/** Returns an error message if the cluster name is taken, otherwise false. */
export const clusterNameConflictMessage = (name: string, taken: readonly string[] = []): string | false =>
  taken.includes(name) &&
  `Cluster ${name} exists already. Choose another name, such as ${suggestClusterName(taken)}. To change ${name}, open its Spec tab.`
