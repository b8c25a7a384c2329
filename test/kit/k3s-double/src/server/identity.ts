import { timingSafeEqual } from 'node:crypto'
import type { RouteRequest } from '../api/reply.ts'

/** The authenticated identity of a request. */
export type Identity =
  | { readonly is: 'nobody' }
  /** The request had invalid credentials. */
  | { readonly is: 'rejected' }
  | {
      readonly is: 'user'
      readonly name: string
      readonly groups: readonly string[]
      readonly by: 'certificate' | 'token'
    }

/** The subject of a client certificate that the client authority signed. */
export type CertificateSubject = { readonly CN?: unknown; readonly O?: unknown }

/** The secrets of the basic auth users `server` and `node`. */
type Secrets = { readonly server: string; readonly agent: string }

const same = (a: string, b: string): boolean => {
  const left = Buffer.from(a)
  const right = Buffer.from(b)
  return left.length === right.length && timingSafeEqual(left, right)
}

/** Authenticates by client certificate first, then by basic auth (`server:<secret>` or `node:<secret>`). */
export function identify(
  call: RouteRequest,
  subject: CertificateSubject | undefined,
  secrets: Secrets,
): Identity {
  return fromCertificate(subject) ?? fromHeader(call, secrets)
}

function fromCertificate(subject: CertificateSubject | undefined): Identity | undefined {
  if (subject === undefined || typeof subject.CN !== 'string') return undefined
  const groups = (Array.isArray(subject.O) ? subject.O : [subject.O]).filter(
    (group) => typeof group === 'string',
  )
  return { is: 'user', name: subject.CN, groups, by: 'certificate' }
}

function fromHeader(call: RouteRequest, secrets: Secrets): Identity {
  const header = call.headers['authorization']
  if (typeof header !== 'string') return { is: 'nobody' }
  if (!header.startsWith('Basic ')) return { is: 'rejected' }
  const [name = '', ...rest] = Buffer.from(header.slice(6), 'base64').toString().split(':')
  const secret = rest.join(':')
  if (name === 'server' && same(secret, secrets.server))
    return { is: 'user', name, groups: ['k3s:server'], by: 'token' }
  if (name === 'node' && same(secret, secrets.agent))
    return { is: 'user', name, groups: ['k3s:agent'], by: 'token' }
  return { is: 'rejected' }
}

/** True if the identity is an authenticated user in one of the groups. */
export const inGroup = (identity: Identity, ...groups: readonly string[]): boolean =>
  identity.is === 'user' && identity.groups.some((group) => groups.includes(group))
