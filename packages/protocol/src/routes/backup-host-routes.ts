import { BackupUploadStatusSchema } from '../backup-layout.ts'
import { HOST_COPY_FILES_PATH } from '../backups/host-copies.ts'
import { Sha256Schema } from '../ids.ts'
import { BackupHostsBodySchema, BackupHostsSchema } from '../resources/backup-hosts.ts'
import type { Routes } from './route.ts'

export const BACKUP_HOST_ROUTES = {
  'backup-host.list': {
    method: 'GET',
    path: '/api/v1/backup-hosts',
    right: 'read',
    about: 'site',
    summary: 'List the hosts that store copies of backups',
    response: BackupHostsSchema,
    returns: 'The settings and the hosts',
  },
  'backup-host.set': {
    method: 'PUT',
    path: '/api/v1/backup-hosts',
    right: 'admin',
    about: 'site',
    summary: 'Choose or exclude the hosts that store copies; omitted fields stay as they are',
    body: BackupHostsBodySchema,
    response: BackupHostsSchema,
    returns: 'The settings and the hosts',
    errors: ['resource.unknown'],
  },
  'backup-host.fetch': {
    method: 'GET',
    path: `${HOST_COPY_FILES_PATH}/:sha256`,
    right: 'ticket',
    summary:
      "Download an encrypted backup or a file of the coordinator's release; for the host that stores it",
    rate: 'download',
    gives: 'file',
    params: { sha256: Sha256Schema },
    returns: 'The file',
    media: 'application/octet-stream',
    errors: ['copy.unknown'],
  },
  'backup-host.return': {
    method: 'PUT',
    path: `${HOST_COPY_FILES_PATH}/:sha256`,
    right: 'ticket',
    summary: 'Upload a copy of an encrypted backup; for the host that was asked for it',
    rate: 'copy',
    takes: 'file',
    bodyLimit: 1_099_511_627_776,
    params: { sha256: Sha256Schema },
    response: BackupUploadStatusSchema,
    returns: "The upload's progress",
    errors: ['copy.range', 'copy.cut'],
  },
} as const satisfies Routes
