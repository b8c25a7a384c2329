import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { readText, writeAtomically } from '../files.ts'
import type { FakeK3sContext } from '../context.ts'
import {
  type Authority,
  type LeafCertificateRequest,
  newAuthority,
  readAuthority,
  signLeaf,
} from './certificates.ts'
import { newKey, readKey } from './keys.ts'

/** The two CAs that a running server signs with. */
export type ClusterPki = { readonly server: Authority; readonly client: Authority }

/** The CA files in `server/tls` and their common names. These are stored in the bootstrap data. */
export const CA_FILES: readonly (readonly [file: string, name: string])[] = [
  ['client-ca', 'k3s-client-ca'],
  ['server-ca', 'k3s-server-ca'],
  ['request-header-ca', 'k3s-request-header-ca'],
  ['etcd/server-ca', 'etcd-server-ca'],
  ['etcd/peer-ca', 'etcd-peer-ca'],
]

type LeafFile = { readonly file: string; readonly by: string; readonly leaf: LeafCertificateRequest }

const client = (file: string, commonName: string, organization?: string): LeafFile => ({
  file,
  by: 'client-ca',
  leaf: { commonName, use: 'client', ...(organization === undefined ? {} : { organization }) },
})

const LEAVES: readonly LeafFile[] = [
  client('client-admin', 'system:admin', 'system:masters'),
  client('client-supervisor', 'system:k3s-supervisor', 'system:masters'),
  client('client-controller', 'system:kube-controller-manager'),
  client('client-scheduler', 'system:kube-scheduler'),
  client('client-kube-apiserver', 'system:apiserver', 'system:masters'),
  client('client-k3s-cloud-controller', 'k3s-cloud-controller-manager'),
  {
    file: 'serving-kube-apiserver',
    by: 'server-ca',
    leaf: { commonName: 'kube-apiserver', use: 'server', names: ['localhost', '127.0.0.1', '::1'] },
  },
  {
    file: 'kube-scheduler/kube-scheduler',
    by: 'server-ca',
    leaf: { commonName: 'kube-scheduler', use: 'server', names: ['localhost'] },
  },
  {
    file: 'kube-controller-manager/kube-controller-manager',
    by: 'server-ca',
    leaf: { commonName: 'kube-controller-manager', use: 'server', names: ['localhost'] },
  },
  {
    file: 'client-auth-proxy',
    by: 'request-header-ca',
    leaf: { commonName: 'system:auth-proxy', use: 'client' },
  },
  { file: 'etcd/client', by: 'etcd/server-ca', leaf: { commonName: 'etcd-client', use: 'client' } },
]

/**
 * An etcd member's client-facing and peer certificates. Both are valid for server and client use, and include
 * the node's name and address.
 */
const etcdLeaves = (names: readonly string[]): LeafFile[] => [
  {
    file: 'etcd/server-client',
    by: 'etcd/server-ca',
    leaf: { commonName: 'etcd-server', use: 'both', names: ['localhost', '127.0.0.1', '::1', ...names] },
  },
  {
    file: 'etcd/peer-server-client',
    by: 'etcd/peer-ca',
    leaf: { commonName: 'etcd-peer', use: 'both', names: ['localhost', '127.0.0.1', '::1', ...names] },
  },
]

/** The leaf certificate paths in `server/tls`, without file extensions. */
export const LEAF_FILES: readonly string[] = [...LEAVES, ...etcdLeaves([])].map(({ file }) => file)

const KEYS_ONLY = [
  'client-k3s-controller',
  'client-kube-proxy',
  'client-kubelet',
  'serving-kubelet',
  'service',
  'service.current',
]

async function ensureAuthority(context: FakeK3sContext, file: string, name: string): Promise<Authority> {
  const base = `${context.paths.tls}/${file}`
  const certificate = readText(`${base}.crt`)
  const key = readText(`${base}.key`)
  if (certificate !== undefined && key !== undefined) return readAuthority(certificate, key)
  const made = await newAuthority(name)
  context.log(
    'info',
    `generated self-signed CA certificate ${made.subject}: notBefore=${validity(-1 / 24)} notAfter=${validity(3650)}`,
  )
  writeAtomically(`${base}.crt`, made.certificate, 0o644)
  writeAtomically(`${base}.key`, made.key.pem)
  if (!file.includes('/') && file !== 'request-header-ca')
    writeAtomically(`${base}.nochain.crt`, made.certificate, 0o644)
  return made
}

const validity = (days: number): string =>
  `${new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 19).replace('T', ' ')} +0000 UTC`

/** True if an existing certificate covers every IP address that the leaf needs. */
function coversAddresses(certificate: string | undefined, leaf: LeafCertificateRequest): boolean {
  if (certificate === undefined) return false
  const made = new X509Certificate(certificate)
  return (leaf.names ?? []).every((name) => isIP(name) === 0 || made.checkIP(name) !== undefined)
}

async function ensureLeaf(context: FakeK3sContext, leafFile: LeafFile, by: Authority): Promise<void> {
  const base = `${context.paths.tls}/${leafFile.file}`
  if (coversAddresses(readText(`${base}.crt`), leafFile.leaf)) return
  const key = await newKey()
  writeAtomically(`${base}.key`, key.pem)
  writeAtomically(`${base}.crt`, await signLeaf(by, leafFile.leaf, key), 0o644)
  const organization = leafFile.leaf.organization === undefined ? '' : `,O=${leafFile.leaf.organization}`
  context.log(
    'info',
    `certificate CN=${leafFile.leaf.commonName}${organization} signed by ${by.subject}: notBefore=${validity(-1 / 24)} notAfter=${validity(365)}`,
  )
}

/** Creates any missing files in `server/tls`, and returns the CAs that sign for nodes and users. */
export async function ensurePki(context: FakeK3sContext, nodeIp: string): Promise<ClusterPki> {
  const made = new Map<string, Authority>()
  for (const [file, name] of CA_FILES) made.set(file, await ensureAuthority(context, file, name))
  for (const leafFile of [...LEAVES, ...etcdLeaves([context.node, nodeIp])]) {
    const by = made.get(leafFile.by)
    if (by !== undefined) await ensureLeaf(context, leafFile, by)
  }
  for (const name of KEYS_ONLY) {
    const file = `${context.paths.tls}/${name}.key`
    if (readText(file) === undefined) writeAtomically(file, (await newKey()).pem)
  }
  const server = made.get('server-ca')
  const clientAuthority = made.get('client-ca')
  if (server === undefined || clientAuthority === undefined)
    throw new Error('the two authorities were not made')
  return { server, client: clientAuthority }
}

/**
 * Issues a certificate for a key in `server/tls` that all nodes share, as k3s does for agents that send no
 * CSR. Returns the certificate, CA and key as one PEM.
 */
export async function issueCertForSharedKey(
  context: FakeK3sContext,
  by: Authority,
  want: { keyFile: string; leaf: LeafCertificateRequest },
): Promise<string> {
  const pem = readText(`${context.paths.tls}/${want.keyFile}`) ?? ''
  return (await signLeaf(by, want.leaf, await readKey(pem))) + pem
}
