import { textDigest, writeManifest } from '@drover/protocol'
import { fieldAt, type KubeObject } from './manifest-objects.ts'

/** A file for the servers' manifests folder. Its name is that of the add-on plus `suffix`. */
export type ManifestFile = { readonly suffix: string; readonly text: string; readonly sha256: string }

/** What keeps pods running, whose names begin with its own. */
const WORKLOADS: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet']

const podsOf = ({ kind, name, space, fields }: KubeObject): readonly string[] => {
  if (kind === 'Pod') return [`${space}/${name}`]
  return WORKLOADS.includes(kind) && fieldAt(fields, 'spec', 'replicas') !== 0 ? [`${space}/${name}-`] : []
}

const chartsOf = ({ kind, name, space }: KubeObject): readonly string[] =>
  kind === 'HelmChart' ? [`${space}/${name}`] : []

const fileOf = (suffix: string, objects: readonly KubeObject[]): readonly ManifestFile[] => {
  if (objects.length === 0) return []
  const body = [...new Set(objects.map(({ text }) => text.trim()))].map((text) => `${text}\n`).join('---\n')
  const text = writeManifest({ charts: objects.flatMap(chartsOf), pods: objects.flatMap(podsOf) }, body)
  return [{ suffix, text, sha256: textDigest(text) }]
}

const isDefinition = ({ kind }: KubeObject): boolean => kind === 'CustomResourceDefinition'

/**
 * Objects as somebody wrote them. Definitions of new kinds have a file of their own: k3s never gets over a
 * file from which a kind and its objects go at once.
 */
export const manifestFiles = (objects: readonly KubeObject[]): readonly ManifestFile[] => [
  ...fileOf('-crds', objects.filter(isDefinition)),
  ...fileOf(
    '',
    objects.filter((object) => !isDefinition(object)),
  ),
]
