import type { ChartValues as Values, Json } from '@drover/protocol'
import { findSecretReferences } from '@drover/protocol/secrets'
import { toHelmYaml } from '@drover/protocol/spec'

const KEY = 'values.yaml'

export const isValues = (value: Json | undefined): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const hasReference = (value: Json): boolean => findSecretReferences(JSON.stringify(value)).length > 0

/** Helm merges maps but replaces lists, so a list with a reference counts as secret altogether. */
const pickValues = (values: Values, isSecret: boolean): Values =>
  Object.fromEntries(
    Object.entries(values).flatMap(([key, value]): [string, Json][] => {
      if (!hasReference(value)) return isSecret ? [] : [[key, value]]
      if (isValues(value)) return [[key, pickValues(value, isSecret)]]
      return isSecret ? [[key, value]] : []
    }),
  )

type SplitValues = { readonly values: Values; readonly fields: Values; readonly objects: readonly object[] }

/**
 * Moves the values that refer to named secrets out of a HelmChart, into a Kubernetes Secret. Returns the
 * remaining values, the HelmChart's fields that name the Secret, and the objects to put before it.
 */
export const splitSecretValues = (helmChart: string, values: Values): SplitValues => {
  if (!hasReference(values)) return { values, fields: {}, objects: [] }
  const name = `${helmChart}-values`
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace: 'kube-system' },
    stringData: { [KEY]: toHelmYaml(pickValues(values, true)) },
  }
  // k3s deletes the Secret with the HelmChart, and the job that uninstalls the chart mounts it too. With
  // ignoreUpdates that mount is optional. The entry without keys mounts nothing, and makes k3s upgrade the
  // chart when the Secret changes.
  const valuesSecrets = [{ name, keys: [KEY], ignoreUpdates: true }, { name }]
  return { values: pickValues(values, false), fields: { valuesSecrets }, objects: [secret] }
}
