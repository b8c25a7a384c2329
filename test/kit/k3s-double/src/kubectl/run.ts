import type { Invocation } from '../cli/run-node.ts'
import { DATA_DIR, buildK3sPaths } from '../paths.ts'
import { versionDocument } from '../server/apiserver.ts'
import { type KubectlArgs, parseKubectlArgs } from './arguments.ts'
import { kubectlRequest, KubectlError, readKubeconfigAccess } from './connect.ts'
import { applyObjects } from './apply.ts'
import { cordonNodes, createObject, deleteObjects, labelNode, patchObject } from './change.ts'
import { drain } from './drain.ts'
import { getObjects } from './get.ts'
import { printJson } from './print.ts'
import type { KubectlSession } from './session.ts'

async function raw(session: KubectlSession, path: string): Promise<void> {
  session.out((await kubectlRequest(session.access, { path }, path)).body)
}

async function version(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const known = Object.entries(versionDocument(session.version)).filter(
    ([key]) => !/^(emulation|minCompat)/.test(key),
  )
  const clientVersion = { ...Object.fromEntries(known), major: '', minor: '' }
  const server: unknown = args.flags.has('client')
    ? undefined
    : JSON.parse((await kubectlRequest(session.access, { path: '/version' }, 'get version')).body)
  if (args.flags.get('output') === 'json')
    session.out(
      `${JSON.stringify({ clientVersion, kustomizeVersion: 'v5.8.1', serverVersion: server }, null, 2)}\n`,
    )
  else
    session.out(
      `Client Version: ${session.version}\nKustomize Version: v5.8.1\n${server === undefined ? '' : `Server Version: ${session.version}\n`}`,
    )
}

type Verb = (session: KubectlSession, args: KubectlArgs) => Promise<void>

const VERBS: Readonly<Record<string, Verb>> = {
  get: (session, args) => {
    const path = args.flags.get('raw')
    return path === undefined ? getObjects(session, args) : raw(session, path)
  },
  version,
  cordon: (session, args) => cordonNodes(session, args, true),
  uncordon: (session, args) => cordonNodes(session, args, false),
  drain,
  label: labelNode,
  patch: patchObject,
  delete: deleteObjects,
  create: createObject,
  apply: applyObjects,
  config: async (session) => session.out(printJson({ server: session.access.url })),
}

/** Implements the kubectl subset listed in the README. Failures go to standard error with exit code 1. */
export async function runKubectl(
  invocation: Invocation & { readonly out: (text: string) => void },
): Promise<number> {
  try {
    // As in kubectl, flags may also come before the verb.
    const {
      words: [verb = '', ...words],
      flags,
    } = parseKubectlArgs(invocation.given)
    const args: KubectlArgs = { words, flags }
    const run = VERBS[verb]
    if (run === undefined) throw new KubectlError(`error: unknown command "${verb}" for "kubectl"`)
    const paths = buildK3sPaths(invocation.env['K3S_DOUBLE_ROOT'] ?? '', DATA_DIR)
    const file = args.flags.get('kubeconfig') ?? (invocation.env['KUBECONFIG'] || paths.kubeconfig)
    const access = readKubeconfigAccess(file, args.flags.get('context'))
    await run({ access, version: invocation.version, out: invocation.out }, args)
    return 0
  } catch (error) {
    if (!(error instanceof KubectlError)) throw error
    invocation.write(`${error.message}\n`)
    return 1
  }
}
