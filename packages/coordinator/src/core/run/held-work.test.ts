import { formatMessage, type Json } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { OrderState } from './order.ts'
import { describeHeldWork } from './held-work.ts'

const notesOf = (more: Readonly<Record<string, Json>>, kind = 'k3s.restore') => {
  const state = { kind: 'done', result: { objects: 1, aside: '', ...more } } as unknown as OrderState
  return describeHeldWork({ id: 'ord-aaaaaaaaaabcdefg', kind, state })
}

it('each held object is named with the command that starts it', () => {
  const named = ['Job', 'Pod', 'CronJob'].map((kind) => ({ kind, namespace: 'shop', name: 'pay' }))
  expect(notesOf({ held: { named, more: 2 } }).map((note) => formatMessage(note))).toEqual([
    `Job shop/pay is suspended, because it may have run since the snapshot. To run it: kubectl -n shop patch job pay -p '{"spec":{"suspend":false}}'`,
    'Pod shop/pay is marked as failed, because it may have run since the snapshot. To run it: kubectl -n shop get pod pay -o yaml | kubectl replace --force -f -',
    "CronJob shop/pay keeps its schedule, but doesn't make up a run that was due since the snapshot. To run it now: kubectl -n shop create job pay-bcdefg --from=cronjob/pay",
    'More Jobs, pods and CronJobs are held in the same way (2). To list them: kubectl get jobs,pods,cronjobs -A',
  ])
})

it("work that couldn't be read is reported, but a move or another step has no notes", () => {
  expect(notesOf({ held: null }).map(({ code }) => code)).toEqual(['restore.held.unknown'])
  expect(notesOf({})).toEqual([])
  expect(notesOf({ held: null }, 'k3s.start')).toEqual([])
})

it("a name that Kubernetes doesn't allow gets into no command", () =>
  expect(notesOf({ held: { named: [{ kind: 'Job', namespace: 'shop', name: 'a b' }], more: 0 } })).toEqual(
    [],
  ))
