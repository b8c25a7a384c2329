import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { formatSize } from '@drover/protocol/summary'
import type { BackupFile, Volume } from '@drover/protocol/volumes'
import { formatDateTime } from '../format.ts'
import { usePage, useSectionQuery } from '../live/page-context.ts'
import { saveFile } from '../save-file.ts'
import { type FieldProps, Select } from './field.tsx'
import { Section } from './section.tsx'
import { Table } from './table.tsx'
import { Time } from './text.tsx'

const COLUMNS = [['Name', 3], ['Modified'], ['Size'], ['Download']] as const

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

type Props = {
  readonly cluster: string
  readonly volume: Volume
  readonly backup: FieldProps
  /** The actions for the selected backup. */
  readonly children: ComponentChildren
}

/** Browses the files in a claim's backups. */
export const BackupFiles = ({ cluster, volume, backup, children }: Props) => {
  const { api, now } = usePage()
  const [folder, setFolder] = useState('')
  const [note, setNote] = useState('')
  const [namespace = '', claim = ''] = volume.name.split('/')
  const requestFor = (path: string) => ({
    params: { name: cluster, namespace, claim },
    query: { backup: backup.value, path },
  })
  const read = useSectionQuery('volume.files', requestFor(folder))
  const download = ({ path, type }: BackupFile): void => {
    const name = type === 'folder' ? `${nameOf(path)}.tar` : nameOf(path)
    setNote(`Downloading ${name}…`)
    api.download(requestFor(path)).then(
      (content) => (saveFile(name, content), setNote(`Downloaded ${name}.`)),
      ({ message }: Error) => setNote(`${name} wasn't downloaded: ${message}.`),
    )
  }
  const { files, hasMore } = read.value ?? { files: [], hasMore: false }
  const rows = files.map((file) => ({
    key: file.path,
    cells: () => [
      file.type === 'folder' ? (
        <button onClick={() => setFolder(file.path)}>{nameOf(file.path)}/</button>
      ) : (
        nameOf(file.path)
      ),
      <Time at={file.modifiedAt} />,
      file.type === 'file' && formatSize(file.bytes),
      ['file', 'folder'].includes(file.type) && <button onClick={() => download(file)}>Download</button>,
    ],
  }))
  const times = Object.fromEntries(volume.backups.map(({ id, at }) => [id, formatDateTime(at, now, true)]))
  return (
    <Section title={`Files of ${volume.name}: /${folder}`} read={read}>
      <p class="does">
        <Select label="Backup" field={backup} options={times} />
        {children}
        {folder !== '' && (
          <button onClick={() => setFolder(folder.replace(/\/?[^/]*$/, ''))}>Parent folder</button>
        )}
        <span class="soft" role="status">
          {(read.value ?? read.refusal) === null ? 'Reading the backup…' : note}
        </span>
      </p>
      <Table key={folder} columns={COLUMNS} rows={rows} />
      {hasMore && <p class="soft">The folder has more entries.</p>}
    </Section>
  )
}
