package infer

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/sideword"
	"example.com/ledger/internal/text/textio"
)

// These are the words of headers, in English and the larger languages of western Europe. They add to the names of
// package roles what only files have. No entry is about one broker.

// A pattern is compiled on first use, so that other commands do not pay for it.
type pattern struct {
	compiled func() *regexp.Regexp
	byWords  bool // it matches column.words, and not column.key
}

func compile(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(strings.Join(strings.Fields(expression), "|"))
	})
}

// having matches a name that has one of the alternatives, which blanks separate, as whole words or in the plural. An
// underscore joins two words.
func having(alternatives string) *pattern {
	return &pattern{compile("(^|_)(" + strings.ReplaceAll(alternatives, "_", "_?") + ")s?(_|$)"), true}
}

func oneOf(alternatives string) *pattern {
	return &pattern{compiled: compile("^(" + alternatives + ")$")}
}

// phrase matches a noun with any of the qualifiers before and after it.
func phrase(nouns, qualifiers string) *pattern {
	return oneOf("(" + qualifiers + ")*(" + nouns + ")(" + qualifiers + ")*")
}

func (p *pattern) matches(text string) bool { return p.compiled().MatchString(text) }

func (p *pattern) names(c *column) bool {
	if c != nil && p.byWords {
		return p.matches(c.words)
	}
	return c != nil && p.matches(c.key)
}

// withoutAccents returns a text in lower case.
func withoutAccents(text string) string {
	return strings.Map(func(r rune) rune {
		r = unicode.ToLower(r)
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r == 'ø':
			return 'o'
		}
		return r
	}, norm.NFD.String(textio.Comparable(text)))
}

// fold makes "Ausführungs-Kurs" and ausfuhrungskurs equal.
func fold(name string) string { return roles.Fold(withoutAccents(strings.ReplaceAll(name, "#", "no"))) }

const (
	fillers    = `of the per in at on de da do del di du d par por pro je`
	currencies = `usd[tc]? eur euro gbp gbx chf cad aud nzd jpy inr sek nok dkk pln brl hkd sgd rs`
	executed   = `fill fills filled exec executed execution traded? deal dealt matched match transact(ion|ed)? trans txn tx
		ausfue?hrungs? ausgefue?hrte? handels transaktions? transactie affars avsluts executee? operation operazione
		operacion operacao negocio eseguit[oa]`
	averaged   = `avg average durchschnitts moyen medio`
	prices     = `price px prc kurs preis prix cours koers prijs precio prezzo preco pris cena kurssi`
	quantities = `quantity qty size sz shares units contracts stue?cke? stue?ckzahl anzahl anteile menge aantal antall?
		quantite qte cantidad titulos quantita quantidade ilosc liczba maara`
	amounts = `amount amt volume vol nominale? lots?`
	monies  = `amount amt total value cost proceeds consideration notional money principal turnover subtotal funds cash
		betrag wert umsatz belopp belop bedrag waarde totaal montant importe importo controvalore valor`
	times = `time timestamp ts td date datetime day epoch unix when at datum zeit uhrzeit zeitpunkt tag dag dato tijd tid
		heure fecha hora data ora`
	zones = `utc\d* gmt\d* [ecmp][sd]?t ces?t ist jst ms us ns milli micro nano`
	ids   = `id no nr num number nummer ref reference`

	fees = `fee comm?iss?ion(es? i)? comms? brokerage gebue?hr(en)? provision(en)? courtage kurtasje kosten spesen frais
		commissie comissao corretagem avgift(er)? (sur)?charge`
	taxes = `tax taxes duty duties levy levies vat [csi]?gst hst stt ftt sdrt steuern? mwst tva iva impuesto impost[aeo]
		skatt belasting`
	// The payees and the causes of a charge.
	charging = `broker exchange exch clearing reg regulatory sec taf finra nfa ecn ptm other misc trading stamp service
		order platform handling additional paid network gas`
	strikes = `strike strk exerci[sc]e ejercicio exercicio esercizio basis_preis (ausue?bungs losen uitoefen)\pL*`

	revoking  = `cancel(l?ed|lation)? cxl bust(ed)? correct(ed|ion)? revers(ed|al) storno storniert void`
	dividends = `dividend[esoi]* c?div ausschuttung utdelning utbytte`
)

// An alternative that begins or ends with \pL* takes the compounds of German, Dutch and the Nordic languages, or the
// endings of a word.
var (
	wasExecuted = having(executed)
	isAverage   = having(averaged)

	anyPrice   = having(prices + ` \pL+(kurs preis koers prijs pris) ^rate$ unit_cost cost_per`)
	plainPrice = phrase(prices+` unitcost costper`, fillers+" "+currencies+" "+executed+" "+averaged+
		` t unit share asset coin spot stock gross trading stue?ck aktie unitaire unitario`)
	otherPrice = having(strikes + ` (limit stop trigger clos open settle order orig prev liq wechsel devisen wissel valuta
		vaxlings basis)\pL* entry exit mark market marked index bid ask high(est)? low(est)? current currency ccy type
		^c_price \pL*wert`)
	limitPrice = having(`^limit$ (limit lmt order)_(` + prices + `)`)
	lastFill   = oneOf(`last(fill)?(px price qty quantity shares size)`)

	anyQuantity   = having(quantities + " " + amounts + ` \pL+(menge anzahl) volum\pL+ ^(filled executed)$`)
	plainQuantity = phrase(quantities+` filled executed`, fillers+" "+executed+
		` no number num shares? asset base tokens? coins? nominale? total`)
	vagueQuantity = phrase(amounts, fillers+" "+executed+` base asset coin crypto token`)
	otherQuantity = having(`cum(ulative)? leaves unfilled (remain order open clos dividend display disclos orig
		cancel)\pL* position balance quote total net gross (lot tick contract)_size bid ask ` + fees + " " + taxes + " " +
		currencies)
	isFilled      = having(`(un)?fill(ed)? (exec ausgef eseguit)\pL*`)
	orderQuantity = having(`(order ordered total orig original)_(` + quantities + " " + amounts + `)`)

	money = having(monies + ` \pL+(betrag wert umsatz belopp belop bedrag waarde) valore quote_qty size_(` +
		currencies + `)`)
	plainMoney   = phrase(monies, fillers+" "+currencies+" "+executed+" "+monies+` net gross quote brutto netto kurs`)
	grossMoney   = having(`gross brutto\pL* sub_total principal notional consideration kurs_wert`)
	exchangeRate = having(`(exchange fx conversion)_rate (wechsel devisen valuta vaxlings vekslings)_kurs wissel_koers`)
	cashBalance  = having(`cash balance \pL*saldo solde`)
	profit       = having(`pnl p_(and_)?l profit gain result(at)? gewinn ergebnis ^(net gross return)$`)
	notNet       = having(`basis einstand\pL*`)
	currency     = oneOf(`(price trade quote instrument local)?(currency ccy curr wae?hrung valuta devise divisa moeda)` +
		`(primary code price priceshare)?`)
	anyCurrency = having(`currency`)

	fee         = having(fees + ` \pL+(gebue?hr(en)? provision kosten spesen courtage)`)
	tax         = having(taxes + ` ^stamp \pL+(steuern? abgaben?)`)
	plainFee    = oneOf(`fees? commissions?`)
	plainCharge = phrase(`(`+fees+" "+taxes+`)s?`, charging+" "+executed+" "+currencies+` and in amount amt`)
	notFee      = having(`currency ccy asset coin unit rate type bps pct percent(age)? tier year lot code basis
		date ` + ids)
	endsInFee   = having(`(` + fees + " " + taxes + `)s?$`)
	inclusion   = having(`inc ex (incl excl)\pL* less plus after before pre with(out)? net_of vor nach inkl exkl ohne`)
	moneyIn     = having(`in_(.*_)?(currency ccy asset)`) // it has amounts, and no currencies
	notCharge   = having(`accrued interest \pL*zins(en)? pnl profit gain`)
	feeCurrency = having(`(` + fees + `)s?_.*(currency ccy asset coin) currency_(.*_)?(` + fees + `)`)

	anyTime = having(`\pL?(time date) timestamp datetime updated ts epoch unix ^day$ ^td$ ^when$ \pL*(ed ion)_(at on)$
		\pL*(datum zeit zeitpunkt dato tijd tijdstip) (\pL+s)?(tag dag)$ ^tid(s?punkt)? heure fecha hora(rio)? ^data
		^ora(rio)?`)
	plainTime = phrase(times, times+" "+fillers+" "+zones+" "+executed+` and activity event`)
	zoneName  = oneOf(`(time)?zone tz`)
	otherTime = having(`(settle expir matur valuta likvid oppgjor liquid vencim)\pL* value valeur force zone
		record(ed)? pay(ment able out)?`)

	symbols = []*pattern{ // the best name last
		oneOf(`name market item company(name)? naam nom nome nombre namn navn bezeichnung`),
		phrase(`instrument inst contract security stock asset coin product produkt produit producto scrip investment fund
			wertpapier vardepapper verdipapir titre titolo ativo code`, `name code id base beskrivning`),
		phrase(`isin cusip sedol wkn figi`, `code isin wkn security instrument`),
		phrase(`symbol sym ticker pairs? symbole simbolo`,
			`trading trade currency asset stock security instrument ticker name code id`),
	}
	anySymbol     = having(`sym symbole? ticker pair isin instrument contract security stock asset coin product market`)
	baseCurrency  = oneOf(`(base)?currency(name)? (amount size quantity)(currency unit asset)`)
	quoteCurrency = oneOf(`(quote counter price)(currency asset unit)`)
	strikeName    = having(strikes)
	contractTerm  = having(strikes + ` expir\pL* ^exp$ put_call call_put ^right$ option_type ^contract(_month)?$`)

	sideName = phrase(`side direction dir buysell buyorsell sellbuy bs action type typ tipo art sens richtung`,
		fillers+" "+executed+` order taker aggressor trading activity`)
	bothSides = oneOf(`bs kv cv av kauf(er)?verkauf(er)? achatvente compraven[dt]a koopverkoop kopsalj`)
	voidFlag  = oneOf(`(is)?(cancell?ed busted void(ed)? reversed storn(o iert))(flag indicator)?`)
	closing   = having(`^(close closed closing exit out)`)
	otherLeg  = phrase(`exit out cover buy bought purchase sell selling sold sale`, prices+" "+averaged+" "+currencies+
		" "+executed+` rate level per share unit`)
	remainder  = phrase(`remain(ing der)? unfilled leaves`, quantities+" "+amounts+` order`)
	leaves     = having(`leaves`)
	cumulative = having(`^cum(ulative ulated)?`)
	otherSide  = having(`maker position pos_side liquidity contra counter_party`)
	kindName   = phrase(`type typ tipo art kind (order)?(action event) activity operation transaction transaktion code
		vorgang ereignis`, fillers+" "+executed+` activity event record entry sub msg message report row buchungs`)
	orderStatus = oneOf(`(order ord)?(status state)`)
	orderTerm   = having(`time_in_force ^tif$`)
	ofOrders    = having(`order\pL* ord (cl)?oid`)
	// In these columns, every word matters.
	statusName = oneOf(`(order ord trade exec execution fill transaction)?(status state statut stato estado) levelofdetail
		datadiscriminator header etat situacao stan stav tila durum 状态 状態 статус`)
	execType    = oneOf(`exec(ution)?type`)
	ofJournal   = having(`quarter time_frame capacity good_till? valid_until duration holding reward`)
	ofStatement = having(`statement period (report updat modif)\pL*`)
	venueName   = having(`exchange venue market(place)? route broker borse\pL* \pL*platz currency ccy`)

	level            = having(`bid ask open high low close last mid balance`)
	quoteOrBar       = having(`^(best_)?(bid ask high low)`)
	exchangeOfAssets = having(`^(buy sell bought sold sent received isin)` + " " + quantities)
	perUnitName      = having(`per`)

	accountName = phrase(`account acct portfolio konto depot compte`, ids+` client trading name display`)
	ofAccount   = having(`^account`)
	orderName   = oneOf(`(ib broker)?order(tx)?(` + ids + `)`)
	tradeName   = oneOf(`(` + executed + `)(` + ids + `)`)
	clientName  = oneOf(`(client cl)(order ord o)(` + ids + `)`)
	idName      = having(`(id (cl)?[otu]id hash reference)$ [gu]uid`)
	plainID     = oneOf(ids + ` ticket uuid`)
	anyTradeID  = having(`(` + executed + `)_(` + ids + ` uuid)$`)
	otherID     = having(`orig\pL* parent related link(ed)? prev(ious)? open(ing)? clos(e ing) pos(ition)?`)
)

// The words of cells.
var (
	buyWord = oneOf(inSentences(sideword.Buy) + ` purchase purchased bto kauf wertpapierkauf koop aankoop achat compra
		acquisto kop kopt kjop kjopt kob kobt kupno osto`)
	sellWord = oneOf(inSentences(sideword.Sell) + ` sale sto stc verkauf wertpapierverkauf verkoop vente venta venda
		vendita salj salt salg solgt sprzedaz myynti`)
	dividendWord = oneOf(dividends)
	otherWord    = oneOf(dividends + ` deposits? withdraw(als?)? transfers? interests? fees? tax(es)? withholding
		settlement funding split (sub)?total summary rewards? (un)?stak(e ing) income airdrop rebate distribution send
		receive journal(ed)? closedlot einzahlung auszahlung zinsen steuern? insattning uttag ranta`)
	unfilledWord = oneOf(`cancell?ed rejected expired pending open working new failed submitted unfilled gestrichen
		abgelaufen offen`)
	// Such a row changes another one, or only a part of it has traded.
	doubtfulWord = oneOf(revoking + ` ca reinvest(ed|ment)?`)
	revokingWord = oneOf(revoking + ` rejected`)
	// The name of a security may have these words too, so they count only as the one word after a side.
	sideSuffix = oneOf(`ca fees? commission tax interest placed submitted pending`)
	// Under any name, these words show that a column says what has become of an order.
	doneEvent = oneOf(`(order)?((fully)?filled fill executed) trade execut(ion ee? ad[ao]) ejecutad[ao] eseguit[ao]
		ausgefuhrt uitgevoerd completed? matched`)
	failedEvent = oneOf(`cancell?ed rejected expired unfilled failed gestrichen abgelehnt abgelaufen storniert busted
		(ge)?ann?ul\pL+ rejetee? (cancel rechaz rejeit)a[dt][ao] отмен\pL+ 已?(撤单? 取消) 废单`)
	holdingEvent = oneOf(`funding(fee)? split transfer deposit withdrawal dividend`)
	failedCode   = oneOf(`[0458ac]`) // of FIX
	orderEvent   = oneOf(`(order)?(new add added created? placed? modify modified replaced? amend(ed)? changed? deleted?
		reject(ed)? expired? quote)(order)?`)
	totalWord    = oneOf(`(sub grand)?totals? summary summe gesamt`)
	falseWord    = oneOf(`(false f no n nein 0)?`)
	currencyPair = oneOf(`[A-Z]{2,6}\s?[-/_]\s?(USD[TC]? EUR GBP JPY CHF BTC ETH) (USD[TC]? EUR BTC)-[A-Z]{2,6}`)
	currencyCode = oneOf(currencies)
	negation     = oneOf(`not non nicht`)
	placeholder  = oneOf(`(nan na null none)?`)
	partialWord  = oneOf(`partial(ly)?(filled)? partly part teilausgefuhrt`)
	tradeWord    = oneOf(`(exch)?trades? fill filled executed executions? match(ed)? deal traded`)
	doneWord     = oneOf(`complete completed done settled closed success(ful)? confirmed finished ok data ausgefuhrt
		abgerechnet execute eseguito`)
	// These say how or what a row has traded, and not whether it has.
	neutralWord = oneOf(`margin cash spot exch(ange)? stocks? shares? equity equities etf funds? bonds? options?
		futures? perp(etual)? cfd forex fx crypto call put long short maker taker regular normal block common
		preferred mutual`)
	orderTypeWord = oneOf(`limit lmt market mkt stop stp loss take profit trailing ioc fok gtc open close`)
	limitWord     = oneOf(`limit`)
	besideTrade   = oneOf(`order fully partial(ly)?`)
	fillCode      = oneOf(`[f12]`) // of FIX
)

// inSentences returns the plain words that name a side within a sentence too. The others are a side only as a whole
// cell, as "Short Term Gain" and "Tender Offer" show.
func inSentences(plain []string) string {
	onlyWhole := []string{"b", "s", "ss", "bid", "ask", "offer", "cover", "short"}
	counts := func(word string) bool { return !strings.Contains(word, " ") && !slices.Contains(onlyWhole, word) }
	return strings.Join(where(plain, counts), " ")
}

func symbolRank(c *column) int {
	for i := len(symbols); i > 0; i-- {
		if symbols[i-1].names(c) {
			return i
		}
	}
	if roles.Of(c.title) == roles.Symbol {
		return 2
	}
	return 0
}

// namesCharge ignores what a name includes or excludes. So "Fee excl. VAT" is a charge, and "Total incl. fees" is none.
// The last word says what a column has, as "Flat rate fee" and "Fee rate" show.
func namesCharge(c *column) bool {
	subject := &column{words: inclusion.compiled().Split(c.words, 2)[0]}
	isOther := notFee.names(subject) && !endsInFee.names(subject) && !moneyIn.names(subject)
	return (fee.names(subject) || tax.names(subject)) && !isOther && !strings.Contains(c.title, "%")
}

func namesTradeID(c *column) bool {
	return tradeName.names(c) || slices.Contains([]string{roles.Trade, roles.Exec}, roles.Of(c.title))
}

var aroundNoun = lazyregexp.New(`^sub|(name|` + strings.ReplaceAll(ids, " ", "|") + `)$`)

// namesCustomers is true of an account, and of the nouns that package roles has for the party of a trade.
func namesCustomers(c *column) bool {
	noun := aroundNoun.ReplaceAllString(c.key, "")
	return accountName.names(c) || noun == roles.Client || roles.OfParty("taker_"+noun) == roles.Taker
}

func isGap(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !unicode.IsMark(r) }

func wordsOf(cell string) []string { return strings.FieldsFunc(withoutAccents(cell), isGap) }

func (p *pattern) hasWord(cell string) bool { return slices.ContainsFunc(wordsOf(cell), p.matches) }
