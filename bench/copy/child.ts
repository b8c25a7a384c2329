import { readFileSync } from 'node:fs'
import process from 'node:process'
import {
  getUploadStatus,
  createFileReader,
  type HostWriter,
  loadStepModule,
  type StepContext,
  type UploadRequest,
  uploadFile,
  type UploadTarget,
} from '@drover/agent'
import { type Snapshot, STEPS, type StepKind } from '@drover/protocol'
import { readProcessMemory } from '../process-stats.ts'

/** Input from the parent process: the snapshot's location, the upload URL and the credentials. */
export type UploadJob = {
  readonly root: string
  readonly url: string
  readonly pin: string
  readonly key: string
  readonly ticket: string
  readonly snapshot: Snapshot
}
/** Result for the parent process: memory in use before the step, and the bytes sent. */
export type UploadResult = { readonly before: number; readonly sent: number }

const { root, url, pin, key, ticket, snapshot } = JSON.parse(readFileSync(0, 'utf8')) as UploadJob
const signal = new AbortController().signal
const host = {
  files: createFileReader(root),
  net: {
    uploaded: (target: UploadTarget) => getUploadStatus(target, signal),
    upload: (wanted: UploadRequest) => uploadFile(root, wanted, signal),
  },
} as unknown as HostWriter
const context = {
  params: { snapshot },
  secrets: { 'snapshot-key': key, ticket },
  settings: { releaseBase: '', coordinators: [url], pin },
  reportProgress: () => undefined,
  signal,
  elapsed: () => 0,
} as unknown as StepContext<StepKind>
const step = await loadStepModule(STEPS['snapshot.copy'].kind)
// Call `check` first, as the agent does for every step. Its network request loads Node's TLS code before the
// baseline is read, so that memory isn't counted against the upload.
await step.check(host, context)
const before = readProcessMemory(process.pid).anonymous
process.stdout.write('begun\n')
const { bytes: sent } = (await step.apply(host, context, null)) as { bytes: number }
process.stdout.write(JSON.stringify({ before, sent } satisfies UploadResult))
