import { parseAllDocuments } from 'yaml'
import type { ClusterSpec } from '@drover/protocol'

/** What replaces a secret in the bundle. */
export const MASK = '[secret]'

const SECRET_NAME = /token|pass|secret|credential|auth|key|webhook|dsn/i
/** Options whose whole value is secret. Others, such as `kubelet-arg`, are masked per `name=value` item. */
const SECRET_OPTION = /token|pass|credential|auth|(?:secret|access)-?key/i
const SECRET_ARGUMENT = /^([^=]*(?:token|pass|secret|credential|key)[^=]*=)(?!\/)(.+)$/is
/** Shorter values would also match ordinary words in the logs. */
const MIN_SECRET_LENGTH = 6
/** A value of this length is treated as a secret whatever its key is called. */
const LONG_VALUE_LENGTH = 16

type Leaf = readonly [key: string, value: string]

const leavesOf = (value: unknown, key = ''): readonly Leaf[] => {
  if (typeof value === 'string' || typeof value === 'number') return [[key, String(value)]]
  if (Array.isArray(value)) return value.flatMap((item) => leavesOf(item, key))
  return Object.entries(value ?? {}).flatMap(([name, inner]) => leavesOf(inner, name))
}

/** Keeps the keys and the booleans, which show how an add-on is configured. */
const maskLeaves = (value: unknown): unknown => {
  if (value === null || typeof value === 'boolean') return value
  if (typeof value !== 'object') return MASK
  return Array.isArray(value)
    ? value.map(maskLeaves)
    : Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, maskLeaves(inner)]))
}

const maskOption = (name: string, value: unknown): unknown => {
  if (Array.isArray(value)) return value.map((item) => maskOption(name, item))
  if (SECRET_OPTION.test(name)) return maskLeaves(value)
  return typeof value === 'string' ? value.replace(SECRET_ARGUMENT, `$1${MASK}`) : value
}

const maskOptions = (options: ClusterSpec['options']): object =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [name, maskOption(name, value)]))

/**
 * Returns the spec with its manifests, files, Helm values and secret options masked. The first three are
 * masked throughout, because nothing marks which of their values are secret.
 */
export const maskSpec = (spec: ClusterSpec): object => ({
  ...spec,
  options: maskOptions(spec.options),
  serverOptions: maskOptions(spec.serverOptions),
  agentOptions: maskOptions(spec.agentOptions),
  nodes:
    spec.nodes &&
    Object.fromEntries(
      Object.entries(spec.nodes).map(([name, node]) => [
        name,
        { ...node, options: node.options && maskOptions(node.options) },
      ]),
    ),
  files: spec.files?.map((file) => ({ ...file, content: MASK })),
  addons: spec.addons?.map(({ values, manifest, ...addon }) => ({
    ...addon,
    ...(values !== undefined && { values: maskLeaves(values) }),
    ...(manifest !== undefined && { manifest: MASK }),
  })),
})

type KubernetesObject = { readonly kind?: unknown; readonly data?: unknown; readonly stringData?: unknown }

const objectsOf = (manifest: string): readonly KubernetesObject[] => {
  try {
    return parseAllDocuments(manifest).map((document) => (document.toJS() ?? {}) as KubernetesObject)
  } catch {
    // The manifest has YAML aliases that can't be resolved. Manifests are left out of the bundle in any case.
    return []
  }
}

const valuesOf = (leaves: readonly Leaf[]): readonly string[] => leaves.map(([, value]) => value)

const secretsOfObject = (object: KubernetesObject): readonly string[] => {
  if (object.kind !== 'Secret') return valuesOf(leavesOf(object).filter(([key]) => SECRET_NAME.test(key)))
  const encoded = valuesOf(leavesOf(object.data))
  const decoded = encoded.map((value) => Buffer.from(value, 'base64').toString().trim())
  return [...encoded, ...decoded, ...valuesOf(leavesOf(object.stringData))]
}

/** Lists the likely secrets in a spec, so that they can be masked where a log or an error repeats them. */
export const secretsOfSpec = ({
  addons = [],
  nodes = {},
  options,
  serverOptions,
  agentOptions,
}: ClusterSpec): string[] =>
  [
    ...leavesOf([
      options,
      serverOptions,
      agentOptions,
      Object.values(nodes).map((node) => node.options),
    ]).flatMap(([name, value]) =>
      SECRET_OPTION.test(name) ? value : (SECRET_ARGUMENT.exec(value)?.[2] ?? []),
    ),
    ...valuesOf(
      leavesOf(addons.map(({ values }) => values)).filter(
        ([key, value]) => SECRET_NAME.test(key) || value.length >= LONG_VALUE_LENGTH,
      ),
    ),
    ...addons.flatMap(({ manifest = '' }) => objectsOf(manifest).flatMap(secretsOfObject)),
  ].filter((secret) => secret.length >= MIN_SECRET_LENGTH)
