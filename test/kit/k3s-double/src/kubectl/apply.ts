import { readFileSync } from 'node:fs'
import { parseAllDocuments } from 'yaml'
import { parseKubeObject, objectListAt, stringOr } from '../api/kube-object.ts'
import type { KubectlArgs } from './arguments.ts'
import { kubectlRequest, KubectlError } from './connect.ts'
import { findResource, resourcePath, type KubectlSession } from './session.ts'

const objectsIn = (text: string): unknown[] =>
  parseAllDocuments(text).flatMap((document) => {
    const value: unknown = document.toJS()
    return value === null
      ? []
      : stringOr((value as { kind?: unknown }).kind) === 'List'
        ? objectListAt(value, 'items')
        : [value]
  })

/** Implements `kubectl apply -f FILE|-`. It creates each object, or merge-patches it if it exists. */
export async function applyObjects(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const file = args.flags.get('filename') ?? '-'
  for (const value of objectsIn(readFileSync(file === '-' ? 0 : file, 'utf8'))) {
    const object = parseKubeObject(JSON.stringify(value))
    if (object === undefined)
      throw new KubectlError(`error: error validating "${file}": no object with a name`)
    const resource = findResource(stringOr(object['kind']))
    const namespace = stringOr(object.metadata['namespace'], args.flags.get('namespace') ?? 'default')
    const body = JSON.stringify(object)
    const operation = `create ${resource.name}`
    const name = object.metadata.name
    const created = await kubectlRequest(
      session.access,
      { method: 'POST', path: resourcePath(resource, namespace), body },
      operation,
    ).catch((error: unknown) => {
      if (error instanceof KubectlError && error.message.includes('AlreadyExists')) return null
      throw error
    })
    if (created === null)
      await kubectlRequest(
        session.access,
        { method: 'PATCH', path: resourcePath(resource, namespace, name), body },
        operation,
      )
    session.out(`${resource.kind.toLowerCase()}/${name} ${created === null ? 'configured' : 'created'}\n`)
  }
}
