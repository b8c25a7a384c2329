import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { K3S_LAYOUT } from '@drover/protocol'
import {
  type Authority,
  type LeafCertificateRequest,
  newAuthority,
  signLeaf,
} from '../k3s-double/src/pki/certificates.ts'
import { newKey } from '../k3s-double/src/pki/keys.ts'

/** As in k3s, one CA signs the API server's certificate, and another those of its clients. */
export type Pki = { readonly server: Authority; readonly client: Authority }

export const createPki = async (): Promise<Pki> => ({
  server: await newAuthority('k3s-server-ca'),
  client: await newAuthority('k3s-client-ca'),
})

const write = (path: string, text: string): void => {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text, { mode: 0o600 })
}

const writeLeaf = async (path: string, ca: Authority, leaf: LeafCertificateRequest): Promise<void> => {
  const key = await newKey()
  write(`${path}.key`, key.pem)
  write(`${path}.crt`, await signLeaf(ca, leaf, key))
}

const ADMIN = { commonName: 'system:admin', organization: 'system:masters', use: 'client' } as const

/** Writes the certificates and keys of the control plane into a folder. */
export const writeControlPlaneFiles = async (folder: string, { server, client }: Pki): Promise<void> => {
  write(`${folder}/server-ca.crt`, server.certificate)
  write(`${folder}/client-ca.crt`, client.certificate)
  write(`${folder}/client-ca.key`, client.key.pem)
  write(`${folder}/service.key`, (await newKey()).pem)
  await writeLeaf(`${folder}/serving`, server, { commonName: 'api', use: 'server', names: ['127.0.0.1'] })
  await writeLeaf(`${folder}/client-admin`, client, ADMIN)
}

/** Puts the CA and the admin's certificate into the k3s.yaml of a fake host. */
const updateAdminKubeconfig = (root: string): void => {
  const path = `${root}${K3S_LAYOUT.kubeconfig}`
  const files = {
    'certificate-authority': 'server-ca.crt',
    'client-certificate': 'client-admin.crt',
    'client-key': 'client-admin.key',
  }
  let text = readFileSync(path, 'utf8')
  for (const [field, file] of Object.entries(files))
    text = text.replace(
      new RegExp(`(?<=${field}-data: ).*`),
      readFileSync(`${root}${K3S_LAYOUT.serverTls}/${file}`, 'base64'),
    )
  write(path, text)
}

/** Writes the admin's and the kubelet's certificates where k3s keeps them on a host. */
export const writeHostCertificates = async (root: string, node: string, pki: Pki): Promise<void> => {
  const tls = `${root}${K3S_LAYOUT.serverTls}`
  const agent = `${root}${K3S_LAYOUT.data}/agent`
  for (const folder of [tls, agent]) write(`${folder}/server-ca.crt`, pki.server.certificate)
  await writeLeaf(`${tls}/client-admin`, pki.client, ADMIN)
  updateAdminKubeconfig(root)
  await writeLeaf(`${agent}/client-kubelet`, pki.client, {
    commonName: `system:node:${node}`,
    organization: 'system:nodes',
    use: 'client',
  })
}
