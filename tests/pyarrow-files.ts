/** One table as pyarrow writes it in several ways. */
import { inflateSync } from 'node:zlib'

/** The concatenated files, with the size of each in bytes. */
export const files = [
  ['entries of dictionaries, Snappy', 2704],
  ['plain values in small pages, gzip', 3670],
  ['pages of version 2, Zstandard', 2488],
  ['row groups, LZ4', 3950],
  ['differences and split bytes, Brotli', 1834],
  ['small pages and row groups, nothing packed', 6559],
] as const
const content = inflateSync(
  Buffer.from(
    'eNrtXAtcVNXW32fmzDDAAAPMOTIwwPDaDDgaIhLpKGMRiqGRWWpZ4QNCMy+gIpbdjopK+IzMjNDU1JQsycyMWyi+RSQ165LXEs0HmI/Jj5R8fus8hjnDDAio9ft+95vf/GexZ/Ze' +
      'e+291957rb3XIaXv4G4USS2VUkXSZCqdQl4IVREIORPmXX0QYgAoHiEdwARIBTCARYBSwHbAIUAtwAxAJoRUAB+ADqAHRAHiAP0BKYBhgFRABiATwADyAPmAeYBFgMWAYsAKwGrA' +
      'OsAGQClgK+AbwHbALsA+QBXgKKAGcBxQCzgNqDNRiMqmcgxULqWi5JRc60Oy37KfiKG99KKUpyd8PlLrDJ+e127c+ue2E5ed5B4mnTJhpLb/KkPyr8aU0IFD0l4YtvbVEefeSNUv' +
      'GDN2eUbJZ+N/K880SKEQdGMKFZtMuXCdqEcomkBkY7yzB6kwOStCvUAc9uXDimSiEkQiKSy/WP4C0ZDewbeciLppEvjMJaSe+YkJIas8D+dnJMQE+3rOF5IKVpJaKVUHA5rLyWIm' +
      'zJdP3blz51fAacAZwFnAOUAdoB5wHvAb4ALgIuAS4DLADPgdcAXwP4AGwB+Aq4BrgEbAn4DrgBuAm4BbgNt3+BcrN+gTYmVme4ntahlADnACsG1ju9wF4ApQAtwA7gAPgIodDgA0' +
      'A3kD1GxPA2hAJ7Z7ABqAL8APoAX4c3moTGqSeNzZb31Ith+gc0UprlPjjvOdKvds24B/N+nVE7mfXeaH3a6zucHyN5Co1zAFMyxPiXJKVcw7x9Xoc4WGqY7xRxdSgxjn+WEo/OsI' +
      'JuFMFzTKM5p5s3csWja2J1P2bh9UU/Eo88fFROTt+wQTlfgkGpT9NPPK8qHorcrnmbVXX0K7gscwJwdloDuvjWe0H2eint9PYobeyUWTO7/BFA6djkpnzmIObnwL/faf+YxCUYhw' +
      'zBLmsdQiNHLecuafW1eh4tNrma9Vn6B/GzcyDRlfIK93v2IeqvgXGnhxGzNOswvlP76PWZNVhXYuO8TU7j+Kbv9Rw/gF/4weGXSSefa1M2jS2nrm7SMX0cbbvzNVkVebd3YsdDD7' +
      'PTex0L13cBQVmQyM2e6F8fYk4iqLenEzYnGPKYgfbAMVZTOjhF+a5g6i9XoH33Ky0UNYbdQTeoDENTSpMDSJRSFXc0xTzSNY/c1OG8Oq78vZaWkT2NaNGj85DaqHfDbNl0I+H5L9' +
      'kavBZwTfeoknx936ZkXXUjq2LOJFJwgfArRbz1GusHsMX9iTfxEg1nYn6liTxtVK+bXmEKw1qNZNgeoAZkADoBFw001BIpNzHJJAggTIAQqAC0AJcAeoAJ4AL4A3QA2gADSgE8AH' +
      'oAH4AvwAWoA/IAAQCNA5KxDDVhTkpmJJME9CeBLKkzCeYJ6E80TPkwieRPKkM08MLNGjLvziyXQx2c1rheUXB4unzbf3rIaa4h7IRz5xdEbaqyMpFaIUYRIfIh1RLiwdgygJS8cK' +
      'dHKYb/IGb50XV5L9YjyilCydGIaStZzOsqlRQvGpiM7VaDXzMNJSCk0PJFdpgDcloXPpfBm9QIZ3SLGi9c1LYwDFgNpZlVIBMUbINdgrHX5lmbpYmI7hmJZI6MUSXCfDS2Tt238c' +
      '1oJyhVokllrGcrVUy+hjMrzJFZc4tb4At5HrZI7rFhm9Q4bneeI8N/uVpnVOpIXTeI7TVYJuIPA8b7zHq31rhsNa9ClCLUpLLRO5WrYT9D4CF1C4TG23NNgxomulGrHESBMmR8Bq' +
      'FMdqFJ2OZ9BGu0VCAxk5NrbNbRr0qfxwONMXZPiUL66j2zdvWu5UulhH52IFXaVFel3myOysyWmTuozOzOwyMjv7H1N0OWnZE8f+Y4IuOrZrVNdumnlaboO2f6MXYQ1LAVuUBVRy' +
      'nqDKCQNlsiyKJGsqCnrvoheluEkdOJcXViIN2xnkbkpBzMltiiJ9wSr976vgs468uqBWv6BWAe+i1Ng7Z/9TTva/fO6Fxh6qga6zZvbrt/GXb26Y6w+Q+4r/lVlf+WWvawHG165o' +
      '+9AT/v3eZH53OUJQ34A8cSJ5+JnHmGiFXpRqJo/bzpVepii09+SbWdXPXzxM9lXRCX1VebKskVPyZH3V5BRy5Ksba6/9/Mas1ePeyI74IXFczaaP0r6bHhJePWlEnWZrt+xzFe90' +
      '+kf5zaVVHpcONpSO5cWZJ6GeNVA6izTtsx+t0o0elZqakjrGRMRfCIqZI82jZxzxct882AkFxp7YNLupqufuX1VoZuBVVdFO4lHXvmOd9W7So0OdUP1zJVmzH0S7kNTdSdGFXBO2' +
      'IkZ5s/Tjd3uiTpN+fU6oqoqghhkon/tR1SK2qiCoilgzsnZO77yzmbqh/ujAk0+9mS40i2A9kKZmkaw9bV0IrSk75XHyRDol+nyG180Doy6vXDHt0qjHd2k2lkx/+633Z707f9nM' +
      'd+Z+MOe9hYFyVdTcxKaqcsVVEdwqe0WoyppqPm8O7HVDOtWu7bMG1G0zZvcxjBy7/GrhjLnpSxY9lXL4ULeoz0uzMi/uNcxxeiLx53BrXdniujhDh5RwxrlelGrerF1PSUw6NSr9' +
      'OCXiqNvxO4uvfr4mv3HL6arqiqSVR7bWKScEvIjnBt5YUlUqVDSeGi8aKmHn8BLqsaaa1UPt308gnWLX9h+8hhhX3ol9a+H+8GeOdJ2fo/TBP8bHbc3NJL0yu58ri21qzWbC2hxu' +
      'YwFTXGTCNlcw0kvptqmnQfmjp9bNs4tRmeZH+uITniNr9gX9lFmdsOTkwBmjpC9vjJx5fdBB+XsflymTZiS6/bElXTmx+6e+OQO/lKI9MQfM1s4sa149WPJQPfgCzaonEtHXd9ie' +
      '1RH36ilc3BvzZisSgC8AEoA30YoE9+hr9MP7BjeNcxFhHWjR1g7uSHMBYtF+TgDY/9rprCT2vZQT27TeDLZZb+wtANSi12C33jDTn/5iQ0WD+vts+RjT6CykTzp1RFhtjhJUqmg7' +
      'a597IqpodGpq6tmhqarUMXE9DhQR5NqlS7rrpEvjgqZKTqGPRn16ZlzT6jbYZnXreMMWNWvYyji0bCZNCUtbgYRtmEhnmjk+dp0kL3x8fcQGU+S3+h49Fsr29a+MGLjmnTi0+PvV' +
      'r83iWS5oL0tZYf3j69dPNZgSBw8aG9l9UdcBA1d+EIfMbyYfnNM0zu1jSRQmPbJmfZWpTN9jFtV/Tac1a88efkKLXlwZZLTuH6k2utoqy0WOG74kDp3t98ZeoS+1VM9W/UBblutS' +
      '1XkoEX37pP8196ZWziPst093h3uaexvMgk4Xghqk+luSAW8yR15a0eChv+U0oHucSY/1ByVrfloR47T47IwjxpSi7wj0r1nL0q2beJ4DMQKbKlSZrGKIv20mRpfd+z0ZHSIrditM' +
      'Z5aEqK8srIxcershbKzvqznL/E/cNB9YLu03qPjrzDML/aYE/Oa0eaZqr1WEaXYSMOFNdemsEth821yCvfvZXZExbS7843is4eCRgcppeIjOZVvch5/EvFRfHj0t7XrllXcvdq4/' +
      'NzXmzFGdVTVy7EwLkUmtNzkytPX2tT8PtSu3b5/hEmoumpP0WM/9R26PODb98Lp0+snh5ZveONNY+ce75pB43c5tG9L/Yg+Vd0rSKRLcCkZGl5NYYWzdO+U9FNLOLeU5jeE4mV3p' +
      'X+R4D2lsn0vKs1bYeY0867Ec6wVOdKUcr3Y1tu6Hts5qMsdqi5yuc8KXPI32zqfj4qRQfDxXfIOCzpPhHzXG9nmcPGu5navJs57Isc53oZfK8LEAo52b2SRYy/4lyfmXDIGvhLTD' +
      'weRLT+VKN7jSsxX4Sqixfc6lfafR5b05r9JsuDev0kvsVXK3HDMkllsO/ZcP3dJV7ZaibKU2jHnCZSfxH/fNM17esXuC6SvJw/k/vV+zRtdD7TZ4zgVJTKK+qP5tydQRe7OO7xk7' +
      'Ys8LxbufGXFGP+GUPjzL0ynL41ym28OPzH4+btbzXU+qBmU7vZwp65cpDc9c5BrH3Jhm1HrseXqq/rvTwwP2fy+dGjB8gZZAku0SWB3GUeNGwIrvxZ1meYFYd7ue6PjFRP+miwm2' +
      '3fqfEVqEUGM8UpiQ9WZCqkLRn1WMJEC0OCpuBLcZsaKRnGjt85HufkFRLLGcYHIymbuQaNWgwOBF301InekWWwMfiXcsr4m9xpdWyP0udFmzePDar3J3R/TJequf9pTHlNydmvLM' +
      'WeHak04P51Y498mc7qSt/fD1Xx4598Er5e8PWFuwPrXkvco149YPK3l3wJoB61NK3qlcHbm+f8nbA1a7rDeVLKz86Py6uJL5Az6qXBdVMpdAV9AqaH0GldG89a3fH3T85uCK1LYX' +
      'pjuh/7rrA0cd7uAOocO3B0bLGT7XxT6fIpSBEHuHIKy0EqRbpExl1T6UCmXl0HNyKAW1b4+x3sItwqO2ElTwl2EOLxPkULvevjOa2ZcO7xLkVAAVYCkqFxTX3pDMJbhLzmb3CTaz' +
      'MbUW+cvQEBl3vVtbZ25ovIlMElKucFG6qzy9vNUU3clH4+un9Q8I1DEoiEHBDAphUCiDwhiEGRTOID2DIhgUyaDODDIwojP8nrrafw9XVo3fbJCnxz5HS7v7dZk7/f35S3Zvr5rH' +
      'fiQeiO76heHP6AOFDwmk+/AraUvCXkpnCWTYdPrAvPThv+Rkurk6nqztuxT4P3MdoIRNtkBGN0hxieS+XQewTDdI6NUSXEvim9IHdB3A1nJIRs8j8XEFXiG/T9cBLNetMrpShsvd' +
      '8QaXe7gOYDk1EnSeBFer8FWPB3QdwNayg6CPErjGC1/37Mh1ACXnrDWW0wR6Aq72bsFYk7d2G8CNhjN9nsRbOuFv1PftNmALfxuwXHNvdtsLtnbbOoJaSyRTkdzq5IUIZO5zX2NT' +
      'oB0xVJyBihbuFCGv2ZVdmJ3B3EIyJ11+34JH9Ot3F70eVZlE8PZUtMWe0oA8wY3xHihYYVKgFTZhHnrKYMtVxh5ZRRNS5ybLiOS2qH0EeI3JkJWLIHjmrwjWAPHiKKOteG68eDJn' +
      'mxZ/8q0PQo7E/CvslI6IGUWFWrZbNYxON9jpXVGmNVZAR4XaMiRIbud2QRInbitFtjf/ZudWbv7tmfHSSZyFXZmtEbZLNhOyZFrB5xF230VS6khTt3L6dAj0ybtWgbzrAGZAA6AR' +
      'cFOBgpEpDnlLIEEC5AAFwAWgBLgDVABPgBfAG6AGgH/lTYN+dhLrZ7t7tpQ9JE+mDHy3JD2ooK6WJyT4PkSzCdn5AU3IPU1Dcso2sAnWn773O6zpPszGv8Ki79hs7GqZSCmc0U2g' +
      'KJiLToix7KDc2WeADddatkMDkJqQyEKTJHbz0W4iChP0Hudjfn4+4ufj8aaO9QR5gzQmJxSCfGEO+QG0AH9AACBQgbx0QBkFZAhSISlLgwUaItBQgYYJFAs0nKOl3FbErqX6Dk1K' +
      'E5WQDNm5nvFsQzykD+VrgB5oqmA723myG4RUmr/netvnEjdkIja1rJhqQipjp5Jw6jAkGXJwgmnaEbjHDaG6+RCqCVKmih6SsxTZM29HoFqbmEdROouyDeMsPgJlCjFnjjqQ5+BY' +
      'VZtpaJPm3pUPa1x5sb83aSnD/57A1rGCoEZZ2s+paASoKK+FkYJ2dRaoQdAymyCqtnTDA/dwjHYejjsdTa/inJFqAisiHFmaikh7H4YtVkbQKwh8XYI3SByWQ9H2Xglbbo+Erpbg' +
      'rTJcJW1jucmicrMVuEjeejmRl8GWKyToAgKvc8Z1jtvnorf3G4RyRQTe4YKvONuVo/cQGnGV1lNdtmRP2ojnuSbZHuFG23sFbN4FJH1Ugsvc8D7XlltFH/Wgo8HOX+yOHI5giYTe' +
      'JMFmD1zs7pCJ3NDaEBZ7gg/W3iHcJ8FHvfElzw4M4Soab1G3awgXEPDG1Z1wXieH5QLUrQ3hKR9c6GM/hJV3G8INmjYP4S8SfNoP12laGcIadgiL3ekSh2OoBkHZsVjrj/doHXIh' +
      'VY7GUE1/RkAz8eYAfNbfce1qR2OopjcRMPy4LhA3BrSx3GRRuVVBeJOu9XI2Y6iGOUhPw+uC8YWg1ovZDCFXbBGBt4bgumD7IUzRiEuKR1BNx9JxuDGk2QiqHY2gms6TgDbg0jBc' +
      'GtqycPR1Z1oNo0Nvdr43b7teZhN7t0lK1RAG7lqiDQ9M+NUAk/VPvVR16XhtrHZv/c4s7d6s7T89+9PAhV/9Ot3sQ86JUszQxckr9ntVjb8W63/Ep99orVLeV0XO1HW+XIkPDShF' +
      'YySe2++8cWuKwk/++If9tpSlPkXP37C8d+cfng+ceDHu4d6bFg5/5bGqbtzdqhP1qEi29l1J+J0hEDkp80a9Nu3ZAmK02/5u5w5h6Ziv86d7h314/v003vbQs/xd2vLQwFwnho8m' +
      'ZgjS2Iv9E0mBxQUp9aPUepPv4CDb7w/wcmbE/UhWfsB80bih4PGv9alkSnWmrPBw+uxn4nrNejjro0nh8W59qD1dc5zLJhhmbvzdZdfhTyVfPuZ7+uYgp7cks4e8PLqgXvlET+P4' +
      'uXM+1tafeHioIum1t8s/CZzmOlP/ClZefO+jjDNvaqsj8fedT0waPyT9nYZxfQyX1U/XJD4yYPO4DN2GgF5+H9QfW5AzbeqRgRcuSFN6BAR93OgcOulgysUKWfK3L6x87Obz5u2v' +
      'Od0aeEJacVK6esp5xbTyZSuS3/oiY+LX/Q/IhmalX8fffjOp0293AgoXn+o+rLF81aHKKfoX/0y49dW2kXuvP1RW8mcgdEIpSRUSok5t34G6XydCUDBfXa2779HTE7bRv88c45sl' +
      'IYb/T6rU3VBL6orG1DCPuSfQmpFnpr9aMXK08sOn63aRG37TV217bFL8qRujP4n/nJ14m0k2kiyXcm8haMNPAwoy4NsbTz5d0vfXHsdNiTs/94it7S891X/osdxULc4uSjh8La32' +
      'fITcMDjnVtedP71yqPM1BWcLh7YauuEHvh8ZWxtZWnFhcN4Sk/vWEF6X9xGiYu07tOaU+fb0V8o/GTEkwDwoq5HIZHaODNttNvV8PeXgquk1A0y3cenDuXOW9c7Jzrl2dWHx/rNX' +
      'Zo1av6pwU0FJUdnstUu2LPhseXmFMiJRPbrAeffiUYndPh6WYoh4Vv1KgdvuJcGvV2b/tREFXtzeo6Bz6cUkXSZpU0SBl4OTbZ7TGI5TlYLeAUaTpAMRBV4ODp7D5C7chsWy/ic9' +
      'm8B5ZBsCClwccuIDClhOW0h6BYkLZC0GFEgcBBS4cDsZW3yTjI3lL3HuQECBi4PD6jC5O7fbsayvk7C/4nJXxwEF7q0HrCu4gIJx2KzsQDwBW7haQVdK8DG3DsUT2JxLm8O4c+li' +
      '1b3tlCrbc+lDBLyTqRjOCRNeD/yhSWgazZ5eqEQPNKbGC3NEoheluGWCO6C6xrr2vpzH6WNb0szlZeL5kpaUteQNUjpn/QE3KOrLOqvionH8VDTxRS0pa9FbMumlCn24zFJWKSqb' +
      'weXuL5S1pKxl+8ikP7xYLBy1p1hOI2xfjfE8VQiHEjaHE7Zd1D4zgZVAxZ6GJCbcJ04hqzzvE6fD+RkWTsqOc1ICp4QYCfSumYB3MmXkzzn/pmdE7VW63iZCvt42Qr5pfPZct1dp' +
      'Ppr+vE1s/XnbkqR0adnx2/Yq/SeX2RIrb02Jisqk3MmbvUrf4XJfF8paU6Iul0njfjvYCzXv9L8r2KN5p3N7D9QnMlNb6WhReDzId9fO5bKDMKJw9lY7lMsPQkJ+EN9hJ0ZRUZZD' +
      'tqaX/WOhakptM+faEwfNSyiRhibdJ0aFoW1ipGiVkdRDIk1C3O7rLuowpaWLkMS2c1q5urIRxd4abrn9Lee1b2LLeZMKLXmVreZVsjI4W/IaW7ay2cxG7jFZPrSqViqeZNbXIWHn' +
      'qBVonUDNAm2It91hbgoUCTuMRKCkQOUm253IRaBKkyXW2hLiLIxlsx3LW6BqgVICpQVqvbPjqUagvgL1E6hWoP4t7oA34x3tEeJv77rC2sePmxxGlZvuvuIqLM1zFBneqXlkeOsr' +
      'sMLSdOt2aOUl/tbhYrKPgLflxucv+rcUdlbcYhP/nCNvFFlSIoOqRSuulMtbbKJJvShlLflPzopDjqy4o1zmrUKllpS16DaZ9GBvnzOkIyuOd8ZqhLKWlLVsoEy6+djc/7fi/lor' +
      '7m/8jxvNVNqJ84SFzVGUursV58HlVQglrak2WHGciNzhNFvUmmqLFce77j42Txb6iMu2bMX9ff95w96Kg/qgo0GiNllxUDvkBvnaZsWBMJAdxG2jFccfZ4D4d7XimllvougATmhd' +
      'azaTukWbieRU2NaGuG8GobLjjFiJCsn/clstISGBdGyrBZgsD4hZHs7iVz+BoiAhLVAULKQFikKEtEBRqJAWKAoT0gJFWEgLFIWbLI+HWR7PsoRo8OkIIS1QFCmkBYo6C2mBIoOQ' +
      'FqjtZbyjPQVaYtGaANEDY+Jv22irQZssZUJEnMTfttVWg+ZZCoWLWIm/bbOtJjq36+zwibjODm21B34ibbC7DkW0ka7koowbCSHsOsNyKq3Qi1J2wbHCQ02KGPu7UpbpNzJ443I5' +
      'PnJP/4XF8uiU0f5mla3lvAzeeLkbXuDadFJxyuakwmHYdYtcJ3NcC2TwxvneuFEldtcdBUQ35yS6iWU5lZHwxtU0nkG3b3F3WIvaQfgEW8sGKbxxvh/+xvcuYdfsU3Jm/jLeaHeo' +
      'zbJ6jn4O1/nf9VDbaH+5y5Y+poA33hGMdwQ4cFvEg+7f1kGnF4fTRjYeIxw5VN4d3H/MyYvAxeEiwx08DRe9KNVSFS7RrWlvZRf8i+GBa29JDC6KbrLQkI2F1iadc6i9i3vivDix' +
      'mcLbTO3S3tkkvPGx3nhB73vRXnlbtLe2L17c935o7/aEe9PeoiRc9LiDhTzA4UIeYGpde2swaG9xONB7u57xl/PXM/8LKroQkQ==',
    'base64',
  ),
)
export const contentOf = (name: string): Buffer => {
  const at = files.findIndex(([each]) => each === name)
  const start = files.slice(0, at).reduce((sum, [, bytes]) => sum + bytes, 0)
  return content.subarray(start, start + files[at][1])
}
