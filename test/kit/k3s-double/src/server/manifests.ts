import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { type KubeObject, parseKubeObject, objectAt, stringOr } from '../api/kube-object.ts'
import { RESOURCES, type ApiTarget } from '../api/resources.ts'
import { pause } from '../context.ts'
import { apiTarget, type ServerState } from './state.ts'

const OWNER = 'objectset.rio.cattle.io/owner-name'
const SYSTEM = 'kube-system'

const ownerOf = (object: KubeObject): unknown => objectAt(object, 'metadata', 'annotations')[OWNER]

const owned = (object: KubeObject, addon: string): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    annotations: { ...objectAt(object, 'metadata', 'annotations'), [OWNER]: addon },
  },
})

const targetOf = (object: KubeObject): ApiTarget => {
  const resource = RESOURCES.find(
    ({ kind, apiVersion }) => kind === object['kind'] && apiVersion === object['apiVersion'],
  )
  if (resource === undefined) throw new Error('the server could not find the requested resource')
  const { name } = object.metadata
  return resource.namespaced
    ? { resource, name, namespace: stringOr(object.metadata['namespace'], 'default') }
    : { resource, name }
}

/** Marks a Deployment as rolled out, because no controller would. */
const rolledOut = (object: KubeObject): KubeObject => {
  const { replicas = 1 } = objectAt(object, 'spec')
  const status = {
    observedGeneration: object.metadata['generation'],
    replicas,
    updatedReplicas: replicas,
    availableReplicas: replicas,
  }
  return object['kind'] === 'Deployment' ? { ...object, status } : object
}

/** Creates a Deployment's pod as already ready, because no kubelet would run it. */
const podOf = (object: KubeObject): readonly KubeObject[] =>
  object['kind'] === 'Deployment'
    ? [
        {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: {
            name: `${object.metadata.name}-0a1b2c`,
            namespace: stringOr(object.metadata['namespace'], 'default'),
          },
          status: { phase: 'Running', containerStatuses: [{ ready: true }] },
        },
      ]
    : []

const objectsIn = (text: string): readonly KubeObject[] =>
  parseAllDocuments(text).flatMap((doc) => {
    const object = parseKubeObject(JSON.stringify(doc.toJS()))
    return object === undefined ? [] : [rolledOut(object), ...podOf(object)]
  })

/** Deletes the objects that a manifest file created earlier but no longer contains. */
async function prune({ objects }: ServerState, addon: string, kept: readonly ApiTarget[]): Promise<void> {
  const isKept = (target: ApiTarget): boolean =>
    kept.some((one) => one.resource === target.resource && one.name === target.name)
  for (const resource of RESOURCES)
    for (const object of await objects.list({ resource }))
      if (
        ownerOf(object) === addon &&
        !isKept(targetOf({ ...object, kind: resource.kind, apiVersion: resource.apiVersion }))
      )
        await objects.remove(targetOf({ ...object, kind: resource.kind, apiVersion: resource.apiVersion }))
}

async function recordFailureEvent({ objects }: ServerState, addon: string, message: string): Promise<void> {
  const name = `${addon}.failed`
  const event = {
    metadata: { name, namespace: SYSTEM },
    involvedObject: { kind: 'Addon', name: addon, namespace: SYSTEM },
    type: 'Warning',
    reason: 'ApplyManifestFailed',
    message,
  }
  await objects.change(apiTarget('events', name, SYSTEM), () => event)
}

async function deploy(state: ServerState, path: string, addon: string): Promise<void> {
  const { objects } = state
  const text = readFileSync(path, 'utf8')
  const record = (checksum: string) =>
    objects.change(apiTarget('addons', addon, SYSTEM), () => ({
      metadata: { name: addon, namespace: SYSTEM },
      spec: { source: path, checksum },
    }))
  if ((await objects.read(apiTarget('addons', addon, SYSTEM))) === undefined) await record('')
  try {
    const wanted = objectsIn(text).map((object) => ({
      object: owned(object, addon),
      target: targetOf(object),
    }))
    for (const { object, target } of wanted) await objects.change(target, () => object)
    await prune(
      state,
      addon,
      wanted.map(({ target }) => target),
    )
    await record(createHash('sha256').update(text).digest('hex'))
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    await recordFailureEvent(state, addon, `Applying manifest at "${path}" failed: ${why}`)
    throw error
  }
}

/**
 * Applies each changed file in `server/manifests` and prunes objects that were removed from it. Deleting a
 * file changes nothing. Subdirectories, `.skip` files and `--disable` aren't supported.
 */
export async function watchManifests(state: ServerState): Promise<void> {
  const { context } = state
  const folder = join(context.paths.server, 'manifests')
  const seen = new Map<string, number>()
  while (!context.stopping.aborted) {
    for (const file of readdirSync(folder)
      .filter((name) => /^[^.].*\.(?:ya?ml|json)$/i.test(name))
      .sort()) {
      const path = join(folder, file)
      const { mtimeMs } = statSync(path)
      if (seen.get(path) === mtimeMs) continue
      await deploy(state, path, file.split('.')[0] ?? '').then(
        () => seen.set(path, mtimeMs),
        (error: unknown) =>
          context.log('error', `Failed to process config: failed to process ${path}: ${String(error)}`),
      )
    }
    await pause(context, context.settings.manifestsMs)
  }
}
