import { stringify } from 'yaml'
import { isJsonObject, type KubeObject, objectAt, objectListAt, stringOr } from '../api/kube-object.ts'
import { isNodeReady, nodeNameOf } from '../kubelet/node-object.ts'

const ordered = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(ordered)
  if (!isJsonObject(value)) return value
  return Object.fromEntries(
    Object.keys(value)
      .sort()
      .map((key) => [key, ordered(value[key])]),
  )
}

/** JSON as kubectl prints it: keys sorted, four spaces. */
export const printJson = (value: unknown): string => `${JSON.stringify(ordered(value), null, 4)}\n`

/** A list of objects as kubectl's `List`. */
export const asList = (items: readonly KubeObject[]): unknown => ({
  apiVersion: 'v1',
  items,
  kind: 'List',
  metadata: { resourceVersion: '' },
})

/** An age such as `12s`, `5m10s`, `3h`. */
export function formatAge(created: unknown, now = Date.now()): string {
  const seconds = Math.max(0, Math.floor((now - Date.parse(String(created))) / 1000))
  if (seconds < 120) return `${seconds}s`
  if (seconds < 600) return `${Math.floor(seconds / 60)}m${seconds % 60}s`
  if (seconds < 3600 * 3) return `${Math.floor(seconds / 60)}m`
  return seconds < 86_400 * 2 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86_400)}d`
}

/** Columns padded to their widest cell, three spaces apart. */
export function formatTable(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => (row[column] ?? '').length)),
  )
  return rows
    .map(
      (row) =>
        `${row.map((cell, column) => (column === row.length - 1 ? cell : cell.padEnd((widths[column] ?? 0) + 3))).join('')}\n`,
    )
    .join('')
}

const address = (node: KubeObject, type: string): string =>
  stringOr(
    objectListAt(node, 'status', 'addresses').find((one) => one['type'] === type)?.['address'],
    '<none>',
  )

function nodeRow(node: KubeObject, wide: boolean): string[] {
  const labels = Object.keys(objectAt(node, 'metadata', 'labels'))
  const roles = labels
    .filter((label) => label.startsWith('node-role.kubernetes.io/'))
    .map((label) => label.slice(24))
    .sort()
  const state = `${isNodeReady(node) ? 'Ready' : 'NotReady'}${objectAt(node, 'spec')['unschedulable'] === true ? ',SchedulingDisabled' : ''}`
  const info = objectAt(node, 'status', 'nodeInfo')
  const first = [
    nodeNameOf(node),
    state,
    roles.length === 0 ? '<none>' : roles.join(','),
    formatAge(node.metadata['creationTimestamp']),
    stringOr(info['kubeletVersion']),
  ]
  if (!wide) return first
  return [
    ...first,
    address(node, 'InternalIP'),
    address(node, 'ExternalIP'),
    stringOr(info['osImage']),
    stringOr(info['kernelVersion']),
    stringOr(info['containerRuntimeVersion']),
  ]
}

/** The table of `kubectl get nodes`. */
export function nodeTable(nodes: readonly KubeObject[], wide: boolean): string[][] {
  const more = wide ? ['INTERNAL-IP', 'EXTERNAL-IP', 'OS-IMAGE', 'KERNEL-VERSION', 'CONTAINER-RUNTIME'] : []
  return [['NAME', 'STATUS', 'ROLES', 'AGE', 'VERSION', ...more], ...nodes.map((node) => nodeRow(node, wide))]
}

/** Builds the table for resources other than Nodes: the namespace if requested, the name and the age. */
export function nameAndAgeTable(items: readonly KubeObject[], allNamespaces: boolean): string[][] {
  const rows = items.map((item) => [
    ...(allNamespaces ? [stringOr(item.metadata['namespace'])] : []),
    item.metadata.name,
    formatAge(item.metadata['creationTimestamp']),
  ])
  return [[...(allNamespaces ? ['NAMESPACE'] : []), 'NAME', 'AGE'], ...rows]
}

/**
 * Evaluates a subset of kubectl's JSONPath: paths like `{.a.b[0].c}`, `[*]` (joined by spaces), the filters
 * `[?(@.a)]` and `[?(@.a=="b")]`, `{range .a[*]}…{end}`, and quoted text literals.
 */
export function jsonPath(template: string, value: unknown): string {
  const parts = /\{range ([^}]*)\}(.*?)\{end\}|\{([^}]*)\}/gs
  return template.replaceAll(
    parts,
    (...[, range, inner = '', path = '']: readonly (string | undefined)[]) => {
      if (range !== undefined)
        return found(range, value)
          .map((one) => jsonPath(inner, one))
          .join('')
      if (path.startsWith('"')) return String(JSON.parse(path))
      return found(path, value)
        .map((one) => (typeof one === 'string' ? one : JSON.stringify(one)))
        .join(' ')
    },
  )
}

const found = (paths: string, value: unknown): unknown[] => {
  const keys = paths.replace(/^\./, '').match(/(?:[^.[\]\\]|\\.)+|\[[^\]]*\]/g) ?? []
  return keys.reduce<unknown[]>((at, key) => at.flatMap((one) => pick(one, key)), [value])
}

function pick(value: unknown, key: string): unknown[] {
  if (key === '[*]') return Array.isArray(value) ? value : []
  const [, field, wanted] = /^\[\?\(@\.(\w+)(?:=="([^"]*)")?\)\]$/.exec(key) ?? []
  if (field !== undefined)
    return Array.isArray(value)
      ? value.filter(
          (one) => isJsonObject(one) && (wanted === undefined ? field in one : one[field] === wanted),
        )
      : []
  if (key.startsWith('['))
    return Array.isArray(value) ? value.slice(Number(key.slice(1, -1))).slice(0, 1) : []
  const next = isJsonObject(value) ? value[key.replaceAll('\\.', '.')] : undefined
  return next === undefined ? [] : [next]
}

/** Formats an object or list. Returns undefined if the format isn't json, yaml, name or jsonpath. */
export function formatOutputAs(
  form: string,
  value: unknown,
  items: readonly { kind: string; object: KubeObject }[],
): string | undefined {
  if (form === 'json') return printJson(value)
  if (form === 'yaml') return stringify(ordered(value))
  if (form === 'name') return items.map((item) => `${item.kind}/${item.object.metadata.name}\n`).join('')
  return form.startsWith('jsonpath=') ? jsonPath(form.slice(9), value) : undefined
}
