import { runCliCommand } from '@drover/test/kit/cli/run-command.ts'
import { expect, it } from 'vitest'

const run = async (line: string) => {
  const { code, sent, said } = await runCliCommand(line.split(' '))
  return { code, sent, ...said }
}

it.each([
  ['upgrade home', 'drover upgrade k3s CLUSTER'],
  ['update k3s', 'drover upgrade k3s CLUSTER'],
  ['--context a cluster create home', 'drover up root@HOST'],
  ['backup home', 'drover backup create CLUSTER'],
  ['host reboot node-1', 'drover drain HOST'],
  ['cluster list', 'drover get clusters'],
])('the wrong guess `drover %s` is answered with "%s"', async (line, hint) => {
  expect(await run(line)).toMatchObject({ code: 2, sent: [], err: expect.stringContaining(hint) as string })
})

it.each([
  ['drian', 'drain'],
  ['etcd defarg', 'defrag'],
  ['verison', 'version'],
])('the typo `drover %s` gets the suggestion %s', async (line, meant) => {
  const { code, err } = await run(line)
  expect([code, err]).toEqual([2, expect.stringContaining(`Did you mean ${meant}?`)])
})

it.each(['drain', 'uncordon'])('`drover host %s` is the same command as without "host"', async (verb) => {
  const expected = await run(`${verb} --help`)
  expect(expected.code).toBe(0)
  expect(await run(`host ${verb} --help`)).toEqual(expected)
  expect(await run(`--context host host ${verb} --help`)).toEqual(expected)
})
