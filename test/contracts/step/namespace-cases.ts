import { mkdirSync, writeFileSync } from 'node:fs'
import { STEPS } from '@drover/protocol'
import type { SavedObject } from '../../../packages/agent/src/core/namespaces/saved-object.ts'
import { seal } from '../../../packages/agent/src/steps/namespaces/export-file.ts'

const FOLDER = '/var/lib/drover/namespaces'

const saved = (kind: string, name: string): SavedObject => {
  const plural = `${kind.toLowerCase()}s`
  const path = `/apis/apps/v1/namespaces/shop/${plural}` as const
  const metadata = { name, labels: {}, annotations: {}, managedFields: [{ manager: 'helm' }] }
  return {
    resource: { name: `${plural}.apps`, kind, apiVersion: 'apps/v1', path },
    object: { metadata, spec: { replicas: 2 } },
  }
}

/** Writes the files that `namespace.read` leaves for `namespace.restore`. */
export const putNamespaceExport = (root: string, secrets: Readonly<Record<string, string>>): void => {
  const params = STEPS['namespace.restore'].example
  const put = (file: string, content: unknown): void =>
    writeFileSync(
      `${root}${FOLDER}/${params.id}.${file}`,
      seal({ params, secrets }, JSON.stringify(content)),
      { mode: 0o600 },
    )
  mkdirSync(root + FOLDER, { recursive: true, mode: 0o700 })
  const chunks = [saved('StatefulSet', 'db'), saved('Deployment', 'web')].map((object, at) => {
    put(`missing-${String(at)}`, [object])
    return { file: `missing-${String(at)}`, resource: object.resource.name }
  })
  put('index', { chunks, resources: [], leftOut: [] })
}
