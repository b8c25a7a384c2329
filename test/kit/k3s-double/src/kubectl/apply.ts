import { readFileSync } from 'node:fs'
import { parseAllDocuments } from 'yaml'
import { parseObject, partList, word } from '../api/kube-object.ts'
import type { Given } from './arguments.ts'
import { ask, KubectlError } from './connect.ts'
import { findResource, pathOf, type Session } from './session.ts'

const objectsIn = (text: string): unknown[] =>
  parseAllDocuments(text).flatMap((document) => {
    const value: unknown = document.toJS()
    return value === null
      ? []
      : word((value as { kind?: unknown }).kind) === 'List'
        ? partList(value, 'items')
        : [value]
  })

/** Implements `kubectl apply -f FILE|-`. It creates each object, or merge-patches it if it exists. */
export async function applyObjects(session: Session, given: Given): Promise<void> {
  const file = given.flags.get('filename') ?? '-'
  for (const value of objectsIn(readFileSync(file === '-' ? 0 : file, 'utf8'))) {
    const object = parseObject(JSON.stringify(value))
    if (object === undefined)
      throw new KubectlError(`error: error validating "${file}": no object with a name`)
    const resource = findResource(word(object['kind']))
    const namespace = word(object.metadata['namespace'], given.flags.get('namespace') ?? 'default')
    const body = JSON.stringify(object)
    const [about, name] = [`create ${resource.name}`, object.metadata.name]
    const made = await ask(
      session.access,
      { method: 'POST', path: pathOf(resource, namespace), body },
      about,
    ).catch((error: unknown) => {
      if (error instanceof KubectlError && error.message.includes('AlreadyExists')) return null
      throw error
    })
    if (made === null)
      await ask(session.access, { method: 'PATCH', path: pathOf(resource, namespace, name), body }, about)
    session.out(`${resource.kind.toLowerCase()}/${name} ${made === null ? 'configured' : 'created'}\n`)
  }
}
