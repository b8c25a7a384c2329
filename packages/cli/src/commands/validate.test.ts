import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { specJsonSchema } from '@drover/protocol/spec'
import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { afterAll, describe, expect, it } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'drover-validate-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const HEAD = 'cluster: home\nk3s: { version: stable }\n'
const VALID = `${HEAD}servers: { count: 3 }\n`

const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

const validate = async (args: readonly string[], input = '') => {
  const { code, said, sent } = await runCliCommand(['validate', ...args], { input })
  expect(sent).toEqual([])
  return { code, out: said.out.replaceAll(`${folder}/`, ''), err: said.err }
}

describe('drover validate', () => {
  it('accepts a spec with a release channel, and lists what only a plan can check', async () => {
    const { code, out } = await validate(['-f', write('home.yaml', VALID)])
    expect(code).toBe(0)
    expect(out).toMatch(
      /^home.yaml: the spec of cluster home is valid\n\nOnly a plan can check:\n {2}- that[^]*\nNext: drover plan -f home.yaml\n$/,
    )
  })

  it('checks every file and standard input, also after one that is missing or invalid', async () => {
    const bad = write('bad.yaml', `${HEAD}servers:\n  cuont: 3\n`)
    const { code, out, err } = await validate(['-f', join(folder, 'none.yaml'), bad, '-f', '-'], VALID)
    expect([code, out.split('\n')]).toEqual([
      1,
      [
        "none.yaml: error: can't read none.yaml: no such file or directory",
        'bad.yaml:4:3: error: servers.cuont: is unknown here; did you mean count?',
        '<stdin>: the spec of cluster home is valid',
        '',
      ],
    ])
    expect(err).toContain('2 errors in 2 of 3 specs')
  })

  it('reports a missing and an invalid manifest file, each at its line of the spec', async () => {
    write('secret.yaml', 'apiVersion: v1\nkind: Secret\nmetadata: { name: db }\nstringData: { a: hunter2 }\n')
    const addons = 'addons:\n  - { name: a, manifest: gone.yaml }\n  - { name: b, manifest: secret.yaml }\n'
    const { out } = await validate([write('addons.yaml', `${VALID}${addons}`)])
    expect(out.split('\n')).toEqual([
      "addons.yaml:5:16: error: addons.0.manifest: can't read gone.yaml, which the spec names as a manifest: no such file or directory",
      expect.stringMatching(
        /^addons.yaml:6:16: error: addons.1.manifest: secrets don't belong .* \(secret.yaml\)$/,
      ),
      '',
    ])
  })

  it('prints one JSON document with -o json, also for an invalid spec', async () => {
    const { code, out } = await validate(['-f', '-', '-o', 'json'], `${HEAD}servers: { count: 2 }\n`)
    expect([code, JSON.parse(out)]).toMatchObject([
      1,
      { valid: false, specs: [{ file: '-', cluster: 'home', errors: [{ path: 'servers.count', line: 3 }] }] },
    ])
  })

  it('is a usage error without a file', async () => {
    expect((await validate([])).code).toBe(2)
  })
})

it('`drover schema` prints the JSON Schema without a coordinator', async () => {
  const { said, sent } = await runCliCommand(['schema'])
  expect([JSON.parse(said.out), sent]).toEqual([specJsonSchema(), []])
})
