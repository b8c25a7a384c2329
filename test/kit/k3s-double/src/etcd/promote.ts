import { pause } from '../context.ts'
import { listMembers } from './members.ts'
import type { EtcdServer } from './server.ts'

async function promoteLearners({ api, self: { context } }: EtcdServer): Promise<void> {
  for (const member of (await listMembers(api)).filter((one) => one.isLearner)) {
    const answer = await api
      .call('/v3/cluster/member/promote', { ID: member.id })
      .catch((error: unknown) => error)
    if (!(answer instanceof Error)) context.log('info', `Promoted learner ${member.name}`)
  }
}

/** Promotes in-sync learners every `promoteMs` while this server's member is the leader. */
export async function runLearnerPromotion(etcd: EtcdServer): Promise<void> {
  const { context } = etcd.self
  while (!context.stopping.aborted) {
    await pause(context, context.settings.promoteMs)
    if (await etcd.leads())
      await promoteLearners(etcd).catch((error: unknown) =>
        context.log('error', `Failed to get etcd members for learner management: ${String(error)}`),
      )
  }
}
