import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http'
import { type Duplex, Readable } from 'node:stream'
import { json, text } from 'node:stream/consumers'
import { callbackify } from 'node:util'
import { DroverError, errorMessageOf, ProblemSchema } from '@drover/protocol'
import { type CopyPlan, REPOSITORY_PATH, type RepositoryListing } from '@drover/protocol/volumes'
import { parseJsonAs } from '../../../core/json.ts'
import type { RepositoryAccess } from '../../restic.ts'
import { connectPinned } from '../pinned-tls.ts'

type FileSizes = Pick<RepositoryListing, 'files'>

/** Sends requests for a repository's files. Each throws the coordinator's error, or `copy.unreached`. */
export type RepositoryClient = {
  readonly list: (type: string) => Promise<FileSizes>
  /** Returns null if the coordinator needs the list of files, because it doesn't know the position. */
  readonly plan: (position: string, files?: string) => Promise<CopyPlan | null>
  readonly read: (file: string, range?: string) => Promise<IncomingMessage>
  readonly write: (file: string, content: Readable, bytes: number) => Promise<void>
  readonly close: () => void
}

const IDLE_TIMEOUT_MS = 120_000

const connectToAny = async ({ coordinators, pin }: RepositoryAccess, root: string): Promise<Duplex> => {
  const failures: string[] = []
  for (const url of pin === null ? [] : coordinators)
    try {
      return await connectPinned(new URL(url), pin ?? '', root)
    } catch (error) {
      failures.push(errorMessageOf(error))
    }
  throw new Error(failures.join('; ') || "the coordinator's address or key isn't known")
}

const errorIn = async (response: IncomingMessage): Promise<DroverError> => {
  const problem = parseJsonAs(ProblemSchema, await text(response).catch(() => ''))
  return problem === null
    ? new DroverError('copy.unreached', `the coordinator returned ${String(response.statusCode)}`)
    : new DroverError(problem.code, problem.message)
}

/** Connections are reused, because a restore makes thousands of requests. */
export const createRepositoryClient = (access: RepositoryAccess, root: string): RepositoryClient => {
  const agent = new Agent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS })
  agent.createConnection = (_options, done) => {
    callbackify(connectToAny)(access, root, done ?? (() => undefined))
    return undefined
  }
  const send = (path: string, headers: OutgoingHttpHeaders, body?: Readable): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const sent = request({
        agent,
        method: body === undefined ? 'GET' : 'PUT',
        path: `${REPOSITORY_PATH}/${path}`,
        headers: { ...headers, 'user-agent': 'drover-agent', authorization: `Ticket ${access.ticket}` },
      })
      sent.setTimeout(IDLE_TIMEOUT_MS, () => sent.destroy(new Error("the coordinator doesn't answer")))
      sent.on('error', ({ message }) => reject(new DroverError('copy.unreached', message)))
      sent.on('response', (response) =>
        (response.statusCode ?? 0) < 300 ? resolve(response) : void errorIn(response).then(reject),
      )
      if (body === undefined) sent.end()
      else body.on('error', (error) => sent.destroy(error)).pipe(sent)
    })
  const pathOf = (file: string): string => `files/${encodeURIComponent(file)}`
  const put = (path: string, content: Readable, bytes: number): Promise<IncomingMessage> =>
    send(path, { 'content-type': 'application/octet-stream', 'content-length': bytes }, content)
  return {
    list: async (type) => (await json(await send(`lists/${type}`, {}))) as FileSizes,
    plan: async (position, files = 'null') =>
      (await json(await put(`plans/${position}`, Readable.from(files), files.length))) as CopyPlan | null,
    read: (file, range) => send(pathOf(file), range === undefined ? {} : { range }),
    write: async (file, content, bytes) => {
      await text(await put(pathOf(file), content, bytes))
    },
    close: () => agent.destroy(),
  }
}
