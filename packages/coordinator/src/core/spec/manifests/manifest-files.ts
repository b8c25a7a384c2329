import { textDigest, renderManifest } from '@drover/protocol'
import { fieldAt, type KubeObject } from './manifest-objects.ts'

/** A file for the servers' manifests folder. Its name is that of the add-on plus `suffix`. */
export type ManifestFile = { readonly suffix: string; readonly text: string; readonly sha256: string }

/** Workload kinds, whose pods' names start with the workload's name. */
const WORKLOADS: readonly string[] = ['Deployment', 'StatefulSet', 'DaemonSet']

const podsOf = ({ kind, name, namespace: space, fields }: KubeObject): readonly string[] => {
  if (kind === 'Pod') return [`${space}/${name}`]
  return WORKLOADS.includes(kind) && fieldAt(fields, 'spec', 'replicas') !== 0 ? [`${space}/${name}-`] : []
}

const chartsOf = ({ kind, name, namespace: space }: KubeObject): readonly string[] =>
  kind === 'HelmChart' ? [`${space}/${name}`] : []

const fileOf = (suffix: string, objects: readonly KubeObject[]): readonly ManifestFile[] => {
  if (objects.length === 0) return []
  const body = [...new Set(objects.map(({ text }) => text.trim()))].map((text) => `${text}\n`).join('---\n')
  const text = renderManifest({ charts: objects.flatMap(chartsOf), pods: objects.flatMap(podsOf) }, body)
  return [{ suffix, text, sha256: textDigest(text) }]
}

const isDefinition = ({ kind }: KubeObject): boolean => kind === 'CustomResourceDefinition'

/**
 * Splits a manifest's objects into files, keeping their original text. CRDs get their own file, because k3s
 * never recovers if a CRD and its objects are removed from one file together.
 */
export const manifestFiles = (objects: readonly KubeObject[]): readonly ManifestFile[] => [
  ...fileOf('-crds', objects.filter(isDefinition)),
  ...fileOf(
    '',
    objects.filter((object) => !isDefinition(object)),
  ),
]
