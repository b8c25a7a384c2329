import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { lint, loadConfig } from '@redocly/openapi-core'
import { expect, it } from 'vitest'
import { REPO_ROOT } from './pages.ts'
import { apiDocBlocks, execFileAsync, useApiDocsFixture } from './api-docs-fixture.ts'

// Runs the examples from the API docs against a coordinator with two hosts.

const api = useApiDocsFixture()
const { typed } = api

/** A fallback for `jq -r .FIELD FILE` on machines without jq. */
const JQ = `command -v jq > /dev/null || jq() { node -p 'JSON.parse(fs.readFileSync(process.argv[2]))[process.argv[1].slice(1)]' "$2" "$3"; }`

it('the curl examples in the API docs list hosts, plan, approve and get the documented error', async () => {
  const { stdout } = await execFileAsync('bash', ['-euc', `${JQ}\n${typed('sh api')}`], { cwd: api.folder })
  const [hosts, started, refused] = stdout.replaceAll('}{', '}\n{').replace(']{', ']\n{').split('\n')
  expect(JSON.parse(hosts ?? '')).toMatchObject([{ name: 'node-1' }, { name: 'node-2' }])
  expect(JSON.parse(started ?? '')).toMatchObject({ cluster: 'home', state: 'running' })
  const documented = apiDocBlocks.find(({ info }) => info === 'json')?.body.join('\n') ?? ''
  expect({ ...(JSON.parse(refused ?? '') as object), requestId: '' }).toEqual({
    ...(JSON.parse(documented) as object),
    requestId: '',
  })
})

it(
  'the TypeScript client in the API docs compiles, lists hosts, plans, approves and handles an error',
  { timeout: 300_000 },
  async () => {
    const { folder } = api
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: 'drover.crt' }
    symlinkSync(`${REPO_ROOT}test/node_modules`, join(folder, 'node_modules'))
    writeFileSync(join(folder, 'package.json'), '{"type":"module"}')
    writeFileSync(join(folder, 'client.ts'), typed('ts'))
    await execFileAsync(`${REPO_ROOT}test/node_modules/.bin/openapi-typescript`, [
      `${REPO_ROOT}openapi/openapi.json`,
      '-o',
      join(folder, 'drover.d.ts'),
    ])
    const options = '--noEmit --strict --skipLibCheck --module nodenext --target esnext --types node'
    const tsc = [...options.split(' '), '--allowImportingTsExtensions', 'client.ts']
    const faults = await execFileAsync(`${REPO_ROOT}node_modules/.bin/tsc`, tsc, { cwd: folder }).then(
      () => '',
      (error: unknown) => String((error as { readonly stdout: unknown }).stdout),
    )
    expect(faults).toBe('')
    const client = (): Promise<string> =>
      execFileAsync(process.execPath, ['client.ts'], { cwd: folder, env }).then(
        ({ stdout }) => stdout,
        (error: unknown) => String((error as { readonly stderr: unknown }).stderr),
      )
    expect(await client()).toBe('node-1 true\nnode-2 true\nrunning\n')
    writeFileSync(join(folder, 'cluster.yaml'), 'cluster: home\n')
    expect(await client()).toContain('Error: the spec has 2 errors (spec.invalid)')
  },
)

it('the OpenAPI document passes the linter', async () => {
  const config = await loadConfig({ customExtends: ['recommended'] })
  const problems = await lint({ ref: `${REPO_ROOT}openapi/openapi.json`, config })
  // One lint warning is expected: events are streamed as text, so no route references the `Event` schema.
  expect(problems.map(({ ruleId, message }) => `${ruleId}: ${message}`)).toEqual([
    'no-unused-components: Component: "Event" is never used.',
  ])
})
