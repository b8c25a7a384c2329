import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { text } from 'node:stream/consumers'
import type { KubeObject } from './objects.ts'
import { pathOfProgram } from './programs.ts'

export type ApiResponse = { readonly status: number; readonly body: string }
export type ProgramResult = { readonly code: number; readonly stdout: string; readonly stderr: string }

/** The test's own access to the API, as the cluster admin. It shares no code with the Drover agent's. */
export type ApiClient = {
  /** PATCH is a JSON merge patch. The status is 0 if the server doesn't answer. */
  readonly send: (method: string, path: string, body?: object) => Promise<ApiResponse>
  /** Like `send`, but throws unless the request succeeds. */
  readonly change: (method: string, path: string, body?: object) => Promise<void>
  /** Returns null if the object doesn't exist. */
  readonly get: <T = KubeObject>(path: string) => Promise<T | null>
  readonly list: <T = KubeObject>(path: string) => Promise<readonly T[]>
  readonly run: (
    program: 'kubectl' | 'helm',
    args: readonly string[],
    input?: string,
  ) => Promise<ProgramResult>
  /** Returns the output, and throws if the command fails. A string of arguments is split at spaces. */
  readonly kubectl: (args: string | readonly string[], input?: string) => Promise<string>
  readonly helm: (args: string | readonly string[], input?: string) => Promise<string>
  /** Runs `kubectl apply --server-side` on YAML or objects, which throws if a field has another manager. */
  readonly apply: (manifest: string | readonly object[]) => Promise<string>
  readonly close: () => void
}

const createSender = (port: number, agent: Agent): ApiClient['send'] => {
  return (method, path, body) =>
    new Promise((resolve) => {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      const json = body === undefined ? '' : JSON.stringify(body)
      const headers = {
        'content-type': type,
        'content-length': Buffer.byteLength(json),
        'user-agent': 'test',
      }
      const fail = (error: Error): void => resolve({ status: 0, body: error.message })
      request({ host: '127.0.0.1', port, method, path, headers, agent }, (response) => {
        text(response).then((all) => resolve({ status: response.statusCode ?? 0, body: all }), fail)
      })
        .on('error', fail)
        .end(json)
    })
}

const createRunner = (folder: string): ApiClient['run'] => {
  const options = { env: { HOME: folder, KUBECONFIG: `${folder}/kubeconfig` }, maxBuffer: 2 ** 26 }
  return (program, args, input = '') =>
    new Promise((resolve) => {
      const child = execFile(pathOfProgram(program), args, options, (_, stdout, stderr) =>
        resolve({ code: child.exitCode ?? 1, stdout, stderr }),
      )
      child.stdin?.on('error', () => undefined).end(input)
    })
}

/** `folder` has the control plane's certificates and kubeconfig. */
export const createApiClient = (folder: string, port: number): ApiClient => {
  const agent = new Agent({
    keepAlive: true,
    ca: readFileSync(`${folder}/server-ca.crt`),
    cert: readFileSync(`${folder}/client-admin.crt`),
    key: readFileSync(`${folder}/client-admin.key`),
  })
  const send = createSender(port, agent)
  const run = createRunner(folder)
  const get = async <T>(path: string): Promise<T | null> => {
    const { status, body } = await send('GET', path)
    if (status !== 200 && status !== 404) throw new Error(`GET ${path}: ${String(status)} ${body}`)
    return status === 200 ? (JSON.parse(body) as T) : null
  }
  const checked =
    (program: 'kubectl' | 'helm'): ApiClient['kubectl'] =>
    async (line, input) => {
      const args = typeof line === 'string' ? line.split(' ') : line
      const { code, stdout, stderr } = await run(program, args, input)
      if (code !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr}`)
      return stdout
    }
  return {
    send,
    get,
    run,
    change: async (method, path, body) => {
      const { status, body: answer } = await send(method, path, body)
      if (status < 200 || status >= 300) throw new Error(`${method} ${path}: ${String(status)} ${answer}`)
    },
    list: async <T>(path: string) => (await get<{ items: T[] }>(path))?.items ?? [],
    kubectl: checked('kubectl'),
    helm: checked('helm'),
    apply: (items) =>
      checked('kubectl')(
        'apply --server-side -f -',
        typeof items === 'string' ? items : JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
      ),
    close: () => agent.destroy(),
  }
}
