import * as z from 'zod'
import { ClusterNameSchema, NameSchema, Sha256Schema } from '../../base/ids.ts'
import { chartFileName, STATIC_CHARTS_DIR } from '../../k3s/charts.ts'
import { EMPTY_MANIFEST, manifestPath } from '../../k3s/manifest.ts'
import { createMessage } from '../../messages/format-message.ts'
import {
  pickRevisions,
  sealedSecretNames,
  SecretNameSchema,
  SecretRevisionsSchema,
} from '../../secrets/references.ts'
import { defineStep } from '../define-step.ts'
import { textDigest } from '../../text/text-digest.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

const EMPTY_MANIFEST_DIGEST = textDigest(EMPTY_MANIFEST)

/** Writes or removes the listed Drover manifests on a server, leaving all others unchanged. */
export const manifestsSetStep = defineStep({
  kind: 'manifests.set',
  summary:
    "Writes or removes Drover's own files among the manifests that k3s applies; it fetches their content from the coordinator by its digest.",
  params: () =>
    z.strictObject({
      cluster: ClusterNameSchema.describe('must be the cluster of the claim'),
      files: z
        .array(
          z.strictObject({
            name: NameSchema,
            sha256: Sha256Schema.nullable().describe('null: the file is removed'),
            chart: Sha256Schema.optional().describe(
              "a chart of the coordinator's cache that the file installs",
            ),
            secrets: z
              .array(SecretNameSchema)
              .max(256)
              .optional()
              .describe('the named secrets that the host puts into it; absent: it is written as it is'),
          }),
        )
        .min(1)
        .max(64),
      secrets: SecretRevisionsSchema.optional().describe('the revisions of the named secrets in the files'),
    }),
  result: () => z.strictObject({ changed: z.array(NameSchema) }),
  class: () => 'prepare',
  describe: ({ files }) => {
    const names = files.map(({ name }) => name).join(', ')
    if (files.every(({ sha256 }) => sha256 === null))
      return createMessage('step.manifests.set.none', { names })
    return files.every(({ sha256 }) => sha256 === EMPTY_MANIFEST_DIGEST)
      ? createMessage('step.manifests.set.empty', { names })
      : createMessage('step.manifests.set', { names })
  },
  touches: ({ files }) =>
    files.flatMap(({ name, sha256, chart }) =>
      [
        manifestPath(name),
        ...(chart === undefined ? [] : [`${STATIC_CHARTS_DIR}/${chartFileName(name, chart)}`]),
      ].map((path) => ({
        what: 'file',
        name: path,
        how: sha256 === null ? 'removed' : 'made',
      })),
    ),
  effect: (view, host, { files, secrets: revisions = {} }) => {
    const before = view.hosts[host]?.own.manifests ?? {}
    const named = new Set<string>(files.map(({ name }) => name))
    const kept = Object.entries(before).filter(([name]) => !named.has(name))
    const made = files.flatMap(({ name, sha256, secrets }) => {
      if (sha256 === null) return []
      const content = { sha256, ...(secrets && { secrets: pickRevisions(revisions, secrets) }) }
      return [[name, { ...content, changed: false, applied: false, ready: false, said: null }] as const]
    })
    return { hosts: { [host]: { manifests: { ...Object.fromEntries(kept), ...Object.fromEntries(made) } } } }
  },
  secrets: ({ secrets }) => sealedSecretNames(secrets),
  undo: 'undoes',
  example: {
    cluster: EXAMPLE_CLUSTER,
    files: [{ name: 'metallb', sha256: 'a'.repeat(64) }],
  },
})
