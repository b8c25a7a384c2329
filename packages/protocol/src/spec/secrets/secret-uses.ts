import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { findSecretReferences, hasSecretSyntax } from '../../secrets/references.ts'
import { findYamlSecretReferences } from '../../secrets/substitute.ts'
import { createTextCache } from '../text-cache.ts'
import { stringsIn } from './strings-in.ts'

/** One part of a spec that refers to a named secret. `isHostFile` is false only if the part is an add-on. */
export type SecretUse = { readonly name: string; readonly by: string; readonly isHostFile: boolean }

const manifestReferences = createTextCache<readonly string[]>(8_388_608)

/** The secrets that a manifest refers to outside its comments. */
export const secretsOfManifest = (text: string): readonly string[] =>
  hasSecretSyntax(text) ? manifestReferences.get(text, () => findYamlSecretReferences(text) ?? []) : []

const referencesIn = (value: unknown): readonly string[] =>
  stringsIn(value, hasSecretSyntax).flatMap(({ text }) => findSecretReferences(text))

const usesOf = (names: readonly string[], by: string, isHostFile: boolean): readonly SecretUse[] =>
  [...new Set(names)].map((name) => ({ name, by, isHostFile }))

const optionsOf = ({ options, serverOptions, agentOptions, nodes = {} }: ClusterSpec): readonly unknown[] => [
  options,
  serverOptions,
  agentOptions,
  Object.values(nodes),
]

export const secretUsesOf = (spec: ClusterSpec): readonly SecretUse[] => [
  ...usesOf(referencesIn(optionsOf(spec)), 'k3s options', true),
  ...usesOf(referencesIn(spec.registries), 'registries', true),
  ...(spec.files ?? []).flatMap(({ path, content }) => usesOf(referencesIn(content), `file ${path}`, true)),
  ...(spec.addons ?? []).flatMap(({ name, manifest = '', ...chart }) =>
    usesOf([...referencesIn(chart), ...secretsOfManifest(manifest)], `add-on ${name}`, false),
  ),
]
