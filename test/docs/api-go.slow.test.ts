import { spawnSync } from 'node:child_process'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { REPO_ROOT } from './pages.ts'
import { execFileAsync, useApiDocsFixture } from './api-docs-fixture.ts'

const api = useApiDocsFixture()
const hasGo = spawnSync('go', ['version']).status === 0
const skipReason = hasGo ? '' : ' (skipped: it needs go, and a proxy for its modules)'

it.skipIf(!hasGo)(
  `the Go client from the API docs lists hosts, plans, approves and handles an error response${skipReason}`,
  { timeout: 900_000 },
  async () => {
    const { folder, typed } = api
    copyFileSync(`${REPO_ROOT}openapi/openapi.json`, join(folder, 'openapi.json'))
    writeFileSync(join(folder, 'main.go'), typed('go'))
    const { stdout } = await execFileAsync('bash', ['-euc', typed('sh go')], { cwd: folder })
    expect(stdout).toBe('node-1 true\nnode-2 true\nrunning\n')
    writeFileSync(join(folder, 'cluster.yaml'), 'cluster: home\n')
    const again = execFileAsync('go', ['run', '.'], {
      cwd: folder,
      env: { ...process.env, SSL_CERT_FILE: 'drover.crt' },
    })
    await expect(again).rejects.toMatchObject({
      stderr: expect.stringContaining('the spec has 2 errors (spec.invalid)') as string,
    })
  },
)
