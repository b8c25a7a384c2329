import { randomBytes, scryptSync, timingSafeEqual } from 'node:crypto'
import { objectAt } from '../api/kube-object.ts'
import { apiTarget, type ServerState } from './state.ts'

/** scrypt's cost, as a power of two. k3s uses 15, which takes 0.1 s of CPU for each request of a joining node. */
const COST = 4

/** Hashes a node password with scrypt, in the k3s format `$1:<salt hex>:<cost>:8:1:<base64 of the key>`. */
export function hashPassword(password: string, salt = randomBytes(8)): string {
  const key = scryptSync(password, salt, 64, { N: 2 ** COST, r: 8, p: 1 })
  return `$1:${salt.toString('hex')}:${COST}:8:1:${key.toString('base64').replace(/=+$/, '')}`
}

const matches = (hash: string, password: string): boolean => {
  const salt = Buffer.from(hash.split(':')[1] ?? '', 'hex')
  const want = Buffer.from(hash)
  const have = Buffer.from(hashPassword(password, salt))
  return want.length === have.length && timingSafeEqual(want, have)
}

/**
 * Verifies a node's password against the Secret `<node>.node-password.k3s`, or stores it if there is no such
 * Secret.
 */
export async function verifyOrStoreNodePassword(
  state: ServerState,
  node: string,
  password: string,
): Promise<boolean> {
  const target = apiTarget('secrets', `${node.toLowerCase()}.node-password.k3s`, 'kube-system')
  const hash = objectAt(await state.objects.read(target), 'data')['hash']
  if (typeof hash === 'string') return matches(Buffer.from(hash, 'base64').toString(), password)
  const secret = {
    metadata: { name: target.name ?? '', namespace: 'kube-system' },
    type: 'Opaque',
    immutable: true,
    data: { hash: Buffer.from(hashPassword(password)).toString('base64') },
  }
  await state.objects.change(target, (old) => (old === undefined ? secret : undefined))
  return true
}
