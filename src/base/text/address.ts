/** Addresses such as `s3://bucket/key`, and their forms without secrets. */

/** Whether a text starts with a scheme and `//`. A single letter is a drive of Windows. */
export const isAddress = (text: string): boolean => /^[a-z][\w+.:-]+:\/\//i.test(text)

/** An address without its login and its query. It also works if special characters of the password are not percent-encoded. */
export function shownAddress(address: string): string {
  const query = /[?;&][\w.-]+=.*/s
  // The seeming query may be the end of a password, so nothing before it is safe to show.
  if (query.exec(address)?.[0].includes('@')) return `${address.split('://')[0]}://…`
  return address.replace(query, '').replace(/(?<=:\/\/)(.*@|[^/:[]*:(?!\d+(\/|$)).*)/s, '')
}

/** `user:password@` or `token@` behind a scheme. Joining paths leaves only one slash. The placeholder in our own messages stays. */
const login = /(?<=\w\w:\/\/?)(?!USER:PASSWORD@)([^\s/:]{0,256}:(?!\d+\/)\S{0,4096}|[^\s/]{1,4096})@/g
/** Logins without `//`: `ann:secret@host/db`, and `thin:ann/secret@` of Oracle. `hf:model@refs/pr/1` names a revision. */
const bareLogin =
  /(?<![^\s'"=])(?!hf:)[\w.-]{2,64}:[^\s/@]{1,256}@(?=([a-z][\w.-]*|(\d+\.){3}\d+)[:/(])|(?<=\b(thin|oci):)[^\s@]{1,256}(?=@)/g
const password = /(?<=\b(password|pwd)=)[^\s&;'"]+/gi
const secretParameter = /(?<=[?&;][\w-]{0,32}(password|pwd|secret|token|signature|sig|credential|key)=)[^\s&;'"]+/gi

/** Removes the logins and keys of all addresses within a message. */
export function withoutSecrets(message: string): string {
  if (!/[@=]/.test(message)) return message
  const text = message.includes(':/') ? message.replace(login, '').replace(secretParameter, '…') : message
  return text.replace(bareLogin, '').replace(password, '…')
}
