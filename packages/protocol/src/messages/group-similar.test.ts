import { expect, it } from 'vitest'
import type { Message } from '../message.ts'
import { createMessage, formatMessage } from './format-message.ts'
import { groupSimilar, formatMessageGroup } from './group-similar.ts'

const host = (
  name: string,
  message: Message,
): { readonly said: Message; readonly on: readonly string[] } => ({
  said: message,
  on: [name],
})
const texts = (items: readonly ReturnType<typeof host>[]): readonly string[] =>
  groupSimilar(items, (item) => item).map(formatMessageGroup)
const memory = (name: string, have: number): ReturnType<typeof host> =>
  host(name, createMessage('finding.memory', { host: name, have, role: 'agent', need: 512 }))

it('similar messages are merged into one that lists the hosts first and shows numbers as a range', () => {
  expect(texts([memory('node-10', 300), memory('node-9', 256), memory('node-8', 256)])).toEqual([
    'node-8, node-9, node-10: each has 256 to 300 MB of memory; for the role agent it needs 512 MB; pods may get killed',
  ])
})

it('messages that differ in a text argument, such as the port, stay separate and in order', () => {
  const port = (name: string, what: string): ReturnType<typeof host> =>
    host(name, createMessage('finding.used-port', { host: name, port: what }))
  expect(
    texts([port('a', 'tcp/6443'), memory('a', 256), port('b', 'tcp/80'), port('c', 'tcp/6443')]),
  ).toEqual([
    'a, c: tcp/6443 is already in use on each; k3s needs it',
    'a has 256 MB of memory; for the role agent it needs 512 MB; pods may get killed',
    'tcp/80 is already in use on b; k3s needs it',
  ])
})

it('merging similar messages combines the host lists in their arguments', () => {
  const wait = (name: string, witnesses: string): ReturnType<typeof host> =>
    host(name, createMessage('wait.witness', { witnesses, ports: '22' }))
  expect(texts([wait('a', 'node-1, node-2'), wait('b', 'node-2, node-3')])).toEqual([
    'a, b: testing its new firewall rules: connections from node-1, node-2, node-3 to 22',
  ])
})

it('each host keeps a line with its own address, unless there are too many for that', () => {
  const hosts = Array.from({ length: 11 }, (_, at) => {
    const args = { host: `node-${String(at)}`, ip: `10.0.0.${String(at)}`, iface: 'eth0', had: '10.1.0.1' }
    return host(args.host, createMessage('address.moved', args))
  })
  expect(texts(hosts.slice(0, 2))).toEqual([
    'node-0 uses 10.0.0.0 on eth0, since it no longer has 10.1.0.1',
    'node-1 uses 10.0.0.1 on eth0, since it no longer has 10.1.0.1',
  ])
  expect(texts(hosts)).toEqual([
    expect.stringMatching(/^node-0 to node-10: each uses its own address on eth0,/),
  ])
})

/** The message as a program without its template receives it. */
const withUnknownCode = ({ said: message, on }: ReturnType<typeof host>): ReturnType<typeof host> => ({
  said: { ...message, code: `new.${message.code}` as Message['code'], text: formatMessage(message) },
  on,
})

it('messages with an unknown code are merged from their texts, with the same result', () => {
  const wait = (name: string, witnesses: string): ReturnType<typeof host> =>
    host(name, createMessage('wait.witness', { witnesses, ports: '22' }))
  const all = [
    memory('agent', 300),
    memory('node-1', 256),
    memory('node-10', 280),
    wait('a', 'node-1, node-2'),
    wait('b', 'node-2'),
    host('c', createMessage('finding.used-port', { host: 'c', port: 'tcp/80' })),
  ]
  expect(texts(all.map(withUnknownCode))).toEqual(texts(all))
})

it('a merged next step has a placeholder in its command, and a range for converted numbers', () => {
  const slow = (name: string, us: number): ReturnType<typeof host> =>
    host(name, {
      code: 'new.slow' as Message['code'],
      args: { host: name, us },
      text: `${name} takes ${String(us / 1000)} ms on 10.0.0.1`,
      nextStep: `run drover logs ${name}`,
    })
  expect(groupSimilar([slow('x', 24_000), slow('y', 12_000)], (item) => item)[0]?.said).toMatchObject({
    text: 'each takes 12 to 24 ms on 10.0.0.1',
    nextStep: 'run drover logs HOST',
  })
})

it('a merged message names the hosts of its messages, even if they apply to the whole cluster', () => {
  const ofCluster = [memory('node-2', 256), memory('node-1', 256)].map(({ said }) => ({ said, on: [] }))
  expect(texts(ofCluster)).toEqual([expect.stringMatching(/^node-1, node-2: each has 256 MB/)])
})

it('a merged message that is about no host has no prefix', () => {
  const counts = [1, 2].map((count) => ({ said: createMessage('restore.held.more', { count }), on: [] }))
  expect(texts(counts)).toEqual([expect.not.stringMatching(/^:/)])
})
