import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs'
import { DATA_DIR, buildK3sPaths, type K3sPaths } from '../paths.ts'
import { FatalError, makeLog } from '../log.ts'
import { LEAF_FILES } from '../pki/cluster-pki.ts'
import { rotateCa } from './rotate-ca.ts'

const NODE_CERTIFICATES = ['client-kubelet', 'serving-kubelet', 'client-kube-proxy', 'client-k3s-controller']

/** The k3s service names for a node's certificates. Each `--service` flag takes one name, not a list. */
const SERVICES = ['kubelet', 'kube-proxy', 'k3s-controller']

const refuseUnknown = (options: readonly string[]): void => {
  const unknown = options.find((word, at) => options[at - 1] === '--service' && !SERVICES.includes(word))
  if (unknown !== undefined) throw new FatalError(`Error: service ${unknown} is not recognized`)
}

const removePair = (base: string): void => {
  for (const ending of ['crt', 'key']) rmSync(`${base}.${ending}`, { force: true })
}

const moveKeyPair = (base: string, backupDir: string): void => {
  for (const ending of ['crt', 'key'])
    if (existsSync(`${base}.${ending}`)) cpSync(`${base}.${ending}`, `${backupDir}.${ending}`)
  removePair(base)
}

type CommandInput = {
  readonly given: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly write: (text: string) => void
  readonly out: (text: string) => void
}

/**
 * Moves the leaf certificates to a backup directory, so the next start regenerates them. With `--service` it
 * moves all node certificates and nothing else, whichever services are named.
 */
const backUpCertificates = (options: readonly string[], paths: K3sPaths): string => {
  refuseUnknown(options)
  const isServer = existsSync(paths.server) && !options.includes('--service')
  const backupDir = `${isServer ? paths.server : paths.agent}/tls-${String(Math.floor(Date.now() / 1000))}`
  mkdirSync(backupDir, { recursive: true, mode: 0o700 })
  if (isServer) cpSync(paths.tls, backupDir, { recursive: true })
  for (const file of NODE_CERTIFICATES) moveKeyPair(`${paths.agent}/${file}`, `${backupDir}/${file}`)
  for (const file of isServer ? LEAF_FILES : []) removePair(`${paths.tls}/${file}`)
  return backupDir
}

/** Implements `k3s certificate rotate` and `rotate-ca`. Other subcommands aren't supported. */
export function runCertificateCommand({ given, env, write, out }: CommandInput): number | Promise<number> {
  const [verb = '', ...options] = given
  const paths = buildK3sPaths(env['K3S_DOUBLE_ROOT'] ?? '', DATA_DIR)
  if (verb === 'rotate-ca') return rotateCa(options, { paths, out })
  if (verb !== 'rotate') throw new FatalError(`Error: this stand-in has no "certificate ${verb}"`)
  makeLog(write)(
    'info',
    `Successfully backed up certificates to ${backUpCertificates(options, paths)}, please restart k3s server or agent to rotate certificates`,
  )
  return 0
}
