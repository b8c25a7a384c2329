import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest'
import {
  createS3Store,
  type S3Options,
} from '../../../packages/coordinator/src/backups/targets/s3/s3-store.ts'
import type { TargetStore } from '../../../packages/coordinator/src/backups/targets/target-store.ts'
import { type FaultyProxy, startFaultyProxy } from './faulty-proxy.ts'
import { type S3Server, startS3Server } from './s3-server.ts'
import type { S3Tool } from './s3-tools.ts'

export type S3Fixture = {
  server: S3Server
  proxy: FaultyProxy
  /** An unused prefix in the bucket `plain`, with characters that need encoding. */
  url: string
  folder: string
  /** Options that lead to `url` through the proxy. */
  readonly options: (change?: Partial<S3Options>) => S3Options
  readonly store: (change?: Partial<S3Options>) => TargetStore
}

/** Starts one S3 server for the calling suite, and gives each test a proxy, a prefix and a temporary folder. */
export const useS3 = (tool: S3Tool): S3Fixture => {
  const fixture = {
    options: (change) => ({
      ...fixture.server.optionsFor(fixture.url),
      endpoint: fixture.proxy.endpoint,
      ...change,
    }),
    store: (change) => createS3Store(fixture.options(change)),
  } as S3Fixture
  beforeAll(async () => {
    fixture.server = await startS3Server(tool)
  })
  afterAll(() => fixture.server.stop())
  beforeEach(async () => {
    fixture.proxy = await startFaultyProxy(fixture.server.endpoint)
    fixture.url = `s3://plain/r&d (é)/${randomUUID()}`
    fixture.folder = mkdtempSync(join(tmpdir(), 'drover-target-'))
  })
  afterEach(async () => {
    await fixture.proxy.stop()
    rmSync(fixture.folder, { recursive: true })
  })
  return fixture
}
