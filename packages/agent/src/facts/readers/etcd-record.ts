// k3s exits when etcd has no quorum, which is just when the coordinator must know who the members are. So each
// server keeps the last list that its etcd has given it.
import { type EtcdRecord, etcdRecordFact, isSameJson } from '@drover/protocol'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { HOST_PATHS, readClaim } from '../../host/read/k3s-markers.ts'

/** Stores etcd's member list if it has changed, and returns the record. */
export const updateEtcdRecord = async (host: HostWriter): Promise<EtcdRecord | undefined> => {
  const stored = await readEtcdRecord(host)
  const members = (await host.files.has(DATASTORE_PATHS.member)) ? await host.etcd.members() : null
  if (members === null || (stored !== undefined && isSameJson(stored.members, members))) return stored

  // The index must be from a moment at which this was the list, so it is read between two readings of that.
  const claim = await readClaim(host)
  const status = await host.etcd.status()
  if (claim === null || status === null || !isSameJson(members, await host.etcd.members())) return stored
  const record = { incarnation: claim.incarnation, index: status.appliedIndex, id: status.id, members }
  // On a full disk, the coordinator still gets it.
  await host.files.write(HOST_PATHS.etcdRecord, `${JSON.stringify(record)}\n`, 0o644).catch(() => undefined)
  return record
}

/** A list from before the host's last restore or move is of another etcd. */
export const readEtcdRecord = async (host: HostReader): Promise<EtcdRecord | undefined> => {
  const record = parseJsonAs(etcdRecordFact.schema, (await host.files.text(HOST_PATHS.etcdRecord)) ?? '')
  return record && record.incarnation === (await readClaim(host))?.incarnation ? record : undefined
}
