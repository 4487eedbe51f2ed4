/** Addresses such as `s3://bucket/key`, and their forms without secrets. */

/** Whether a text starts with a scheme and `//`. A single letter is a drive of Windows. */
export const isAddress = (text: string): boolean => /^[a-z][\w+.:-]+:\/\//i.test(text)

/** An address without its login and its query. It also works if special characters of the password are not percent-encoded. */
export function shownAddress(address: string): string {
  return address.replace(/[?;&][\w.-]+=.*/s, '').replace(/(?<=:\/\/)(.*@|[^/:[]*:(?!\d+(\/|$)).*)/s, '')
}

/** `user:password@` or `token@` behind a scheme. Joining paths leaves only one slash. The placeholder in our own messages stays. */
const login = /(?<=\w\w:\/\/?)(?!USER:PASSWORD@)([^\s/:]{0,256}:(?!\d+\/)\S{0,4096}|[^\s/]{1,4096})@/g
const secretParameter = /(?<=[?&;][\w-]{0,32}(password|pwd|secret|token|signature|sig|credential|key)=)[^\s&;'"]+/gi

/** Removes the logins and keys of all addresses within a message. */
export function withoutSecrets(message: string): string {
  return message.includes(':/') ? message.replace(login, '').replace(secretParameter, '…') : message
}
