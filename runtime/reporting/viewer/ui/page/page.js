"use strict";(()=>{var E,Bn,ti,ce,ln,ht,Vn,dt,qn,cn,un,ni,qe=Symbol.for("pv"),gt={},bt=[],ri=/^m(i|n|o|s|text|space)$/,Un=Array.isArray,Gn=bt.slice,xe=Object.assign;function ye(e){
e&&e.parentNode&&e.remove()}function pt(e,t,n,r,o){var i={type:e,props:t,key:n,ref:r,__k:null,__:null,__b:0,__e:null,__c:null,constructor:qe,__v:o||++Bn,__i:-1,__u:0};return!o&&E.vnode&&E.
vnode(i),i}function F(e){return e.children}function mt(e,t){this.props=e,this.context=t,this.__g=0}function we(e,t){if(t!=null){for(var n;t<e.__k.length;t++)if((n=e.__k[t])&&
n.__e)return n.__e;if(typeof e.type!="function"||e.props.__P)return null}return e.__&&we(e.__,e.__i+1)}function jn(e){(8&e.__g||(e.__g|=8,ce.push(e),ht++))&&ln==
E.debounceRendering||((ln=E.debounceRendering)||queueMicrotask)(Kn)}function Kn(){try{for(var e,t,n,r,o,i,s,a=1;ce.length;)if(E.__k&&E.__k(),ce.length>a&&ce.sort(
Vn),e=ce.shift(),a=ce.length,e&&8&e.__g&&(o=e.__P)&&(r=(t=e.__v).__e,i=[],s=[],(n=xe({constructor:qe},t)).__v=t.__v+1,E.vnode&&E.vnode(n),dn(o,n,t,e.__n,o.namespaceURI,
32&t.__u?[r]:null,i,r||we(t),32&t.__u,s),n.__v=t.__v,n.__.__k[n.__i]=n,Qn(i,n,s),t.__=t.__e=null,n.__e!=r))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.
some(function(l){return l&&(n.__e=l.__e)})}finally{(ht=ce.length)&&(ln||queueMicrotask)(Kn)}}function Yn(e,t,n,r,o,i,s,a,l,c,d){var m,h,p,g,f,b,v,y=r.__k||bt;for(Un(
t)||(t=[t]),l=oi(n,t,y,l,b=t.length),m=0;m<b;m++)(p=n.__k[m])!=null&&(h=~p.__i&&y[p.__i]||gt,p.__i=m,v=dn(e,p,h,o,i,s,a,l,c,d),g=p.__e,(h.ref!=p.ref||8&h.__u)&&
(h.ref&&pn(h.ref,null,p,h),p.ref&&d.push(p.ref,p.__c||g,p)),f=f||g,!(4&p.__u)||p.__v&&l&&l==h.__e&&typeof p.type=="function"?typeof p.type=="function"&&v!==void 0?
l=v:g&&(l=g.nextSibling):l=Xn(p,l,e,!h.__v),h.__&&(h.__=h.__e=null),p.__u&=-21);return n.__e=f,l}function oi(e,t,n,r,o){var i,s,a,l,c,d,m,h,p,g=n.length,f=g,b=0,
v=0,y=e.__k=Array(o);for(i=0;i<o;i++)(s=t[i])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=y[i]=pt(null,s):Un(
s)?s=y[i]=pt(F,{children:s}):s.constructor===qe&&s.__b?s=y[i]=pt(s.type,s.props,s.key,s.ref,s.__v):y[i]=s,l=i+b,s.__=e,s.__b=e.__b+1,a=null,~(c=s.__i=ii(s,n,l,f))&&
(f--,(a=n[c])&&(a.__u|=2)),a&&a.__v?(s.__u|=16,c==l-1?b--:c==l+1?b++:c!=l&&(c>l?b--:b++,v=1)):(~c||(o>g?b--:o<g&&b++),typeof s.type!="function"&&(s.__u|=4))):y[i]=
null;if(v){for(d=[],m=[],i=0;i<o;i++)if((s=y[i])&&16&s.__u){for(b=0,h=d.length;b<h;)d[p=b+h>>1]<s.__i?b=p+1:h=p;d[b]=s.__i,m[i]=b+1}for(b=d.length;i--;)m[i]&&(m[i]==
b?b--:y[i].__u|=4)}if(f)for(i=0;i<g;i++)!(a=n[i])||2&a.__u||(a.__e==r&&(r=we(a)),mn(a,a));return r}function Xn(e,t,n,r){var o,i,s,a,l;if(typeof e.type=="functio\
n"){if(e.props.__P)return t;if(o=e.__k)for(i=0;i<o.length;i++)(s=o[i])&&(s.__=e,t=Xn(s,t,n,!1));return t}for(t&&!t.parentNode&&(t=we(e))&&!t.parentNode&&(t=null),
a=e.__e,l=t;l&&l.nodeType==8;)l=l.nextSibling;for(a!=l&&(!r&&n.moveBefore&&a.parentNode?n.moveBefore(a,t):n.insertBefore(a,t||null)),t=a;(t=t&&t.nextSibling)&&t.
nodeType==8&&!t.data.startsWith("$s"););return t}function ii(e,t,n,r){var o,i=e.key,s=e.type,a=t[n],l=a&&!(2&a.__u);if(a===null&&i==null||l&&i==a.key&&s==a.type)return n;if(r>(l?1:0)){for(o=n-1;o>=0;o--)if((a=
t[o])&&!(2&a.__u)&&i==a.key&&s==a.type)return o;for(o=n+1;o<t.length;o++)if((a=t[o])&&!(2&a.__u)&&i==a.key&&s==a.type)return o}return-1}function Wn(e,t,n){n==null&&
(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}function ct(e,t,n,r,o){var i,s;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof r=="string"&&(e.style.
cssText=r=""),r)for(t in r)n&&t in n||Wn(e.style,t);if(n)for(t in n)r&&n[t]===r[t]||Wn(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")typeof n!="function"&&(n=null),
(e.__e||(e.__e={}))[t]=n,n&&typeof r=="function"||(s=un[t]||(un[t]=si(t)),(e.__a||(e.__a={}))[t]=cn,i=t!=(t=t.replace(qn,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),
n?e.addEventListener(t,s,i):e.removeEventListener(t,s,i));else{if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!=
"width"&&t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{return void(e[t]=
n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function si(e){return function(t){
var n=this.__e;if(n){if(n=n[e],t[dt]==null)t[dt]=cn++;else if(t[dt]<this.__a[e])return;return n(E.event?E.event(t):t)}}}function dn(e,t,n,r,o,i,s,a,l,c){var d,m,
h,p,g,f,b,v,y,_,x,w,k,S,P,j,A,G,W=t.type;if(t.constructor!==qe)return null;128&n.__u&&(l=32&n.__u,d=n.__c.__z)&&(t.__u|=l,m=i=[],d.nodeType==8?a=ft(d,i):i.push(
d),a=i[0]||a),(d=E.__b)&&d(t);e:if(typeof W=="function"){h=s.length;try{if(v=t.props,y=(d=W.prototype)&&d.render,_=(d=W.contextType)&&r[d.__c],x=d?_?_.props.value:
d.__:r,(p=n.__c)?(t.__c=p,2&p.__g&&(p.__g|=1)):(y?t.__c=p=new W(v,x):(t.__c=p=new mt(v,x),p.constructor=W,p.render=li),_&&_.sub(p),p.state||(p.state={}),p.__n=r,
p.__g|=8,p.__h=[],p.__k=[]),y&&(p.__s||(p.__s=p.state),W.getDerivedStateFromProps&&(p.__s==p.state&&(p.__s=xe({},p.__s)),xe(p.__s,W.getDerivedStateFromProps(v,p.
__s)))),g=p.props,f=p.state,p.__v=t,n.__c){if(v!==g&&y&&!W.getDerivedStateFromProps&&p.componentWillReceiveProps&&p.componentWillReceiveProps(v,x),t.__v==n.__v&&
!(8&p.__g)||!(4&p.__g)&&p.shouldComponentUpdate&&p.shouldComponentUpdate(v,p.__s,x)===!1){t.__v!=n.__v&&(p.props=v,p.state=p.__s,p.__g&=-9),t.__e=n.__e,t.__k=n.
__k,t.__k.some(function(O){O&&(O.__=t)}),bt.push.apply(p.__h,p.__k),p.__k=[],p.__h.length&&s.push(p),a=we(n);break e}p.componentWillUpdate&&p.componentWillUpdate(
v,p.__s,x),y&&p.componentDidUpdate&&p.__h.push(function(){p.componentDidUpdate(g,f,b)})}else y&&!W.getDerivedStateFromProps&&p.componentWillMount&&p.componentWillMount(),
y&&p.componentDidMount&&p.__h.push(p.componentDidMount);p.context=x,p.props=v,p.__P=e,p.__g&=-5,w=E.__r,k=y?1:25;do p.__g&=-9,w&&w(t),d=p.render(p.props,p.state=
p.__s,p.context);while(8&p.__g&&--k);y&&(bt.push.apply(p.__h,p.__k),p.__k=[]),p.state=p.__s,p.getChildContext&&(r=xe({},r,p.getChildContext())),y&&n.__c&&p.getSnapshotBeforeUpdate&&
(b=p.getSnapshotBeforeUpdate(g,f)),S=d&&d.type===F&&d.key==null?d.props.children:d,v.__P&&(d=a,o=(e=v.__P).namespaceURI,l=i=null,n.props&&n.props.__P!=e&&(n.__k.
some(function(O){O&&mn(O,O)}),n.__k=null),a=n.__k&&we(n,0)),a=Yn(e,S,t,n,r,o,i,s,a,l,c),v.__P&&(t.__e=null,a=d),t.__u&=-161,m&&m.some(ye),p.__h.length&&s.push(p),
1&p.__g&&(p.__g&=-4)}catch(O){if(s.length=h,t.__v=null,l||i)if(O&&O.then){if(t.__u|=128|l,i){for(~(A=i.indexOf(a||void 0))||(A=i.length);(G=i[A-1])&&G.nodeType==
8;)A--;for(;A<i.length;A++)if(G=i[A])if(i[A]=null,P){if(G==j)break}else{if(G.nodeType!=8)break;G.data.startsWith("$s")&&(j=ft(P=G))}}if(!P){for(;a&&a.nodeType==
8&&a.nextSibling;)a=a.nextSibling;P=a}(d=ft(P=t.__c.__z||(t.__c.__z=P)))?(t.__e=P,a=d):t.__e=a,a=a&&a.nextSibling}else i&&i.some(ye);else t.__e=n.__e;t.__k||(t.
__k=n.__k||[]),t.__k.some(function(ve){ve&&(ve.__=t)}),O&&O.then||Jn(t),(d=n.__c)&&d.__v!=t&&((t.__c=d).__v=t),E.__e(O,t,n)}}else a=t.__e=ai(n.__e,t,n,r,o,i,s,l,
c,e);return(d=E.diffed)&&d(t),a}function ft(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith(
"$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(e)}}function Jn(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(Jn))}function Qn(e,t,n){for(var r=0;r<
n.length;)pn(n[r++],n[r++],n[r++]);E.__c&&E.__c(t,e),e.some(function(o){try{e=o.__h,o.__h=[],e.some(function(i){i.call(o)})}catch(i){E.__e(i,o.__v)}})}function ai(e,t,n,r,o,i,s,a,l,c){
var d,m,h,p,g,f,b,v,y=n.props||gt,_=t.props,x=t.type;if(x=="svg"?o="http://www.w3.org/2000/svg":x=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://w\
ww.w3.org/1999/xhtml"),i){for(d=0;d<i.length;d++)if((g=i[d])&&(x?g.localName==x:g.nodeType==3)){e=g,i[d]=null;break}}if(!e){if(v=c.ownerDocument||document,!x)return v.
createTextNode(_);e=v.createElementNS(o,x,_.is?_:c),a&&(E.__m&&E.__m(t,i),a=!1),i=null}if(x){if(c=x=="template"&&e.content||e,i=x=="textarea"&&_.defaultValue!=null?
null:i&&Gn.call(c.childNodes),!a&&i)for(y={},d=0;d<e.attributes.length;d++)y[(g=e.attributes[d]).name]=g.value;for(d in y)g=y[d],d=="dangerouslySetInnerHTML"?h=
g:d=="children"||d in _||d=="value"&&"defaultValue"in _||d=="checked"&&"defaultChecked"in _||ct(e,d,null,g,o);for(d in _)g=_[d],d=="children"?p=g:d=="dangerousl\
ySetInnerHTML"?m=g:d=="value"?f=g:d=="checked"?b=g:a&&typeof g!="function"||y[d]===g||ct(e,d,g,y[d],o);m?(a||h&&(m.__html==h.__html||m.__html==e.innerHTML)||(e.
innerHTML=m.__html),t.__k=[]):(h&&(e.textContent=""),(x=="foreignObject"||o=="http://www.w3.org/1998/Math/MathML"&&ri.test(x))&&(o="http://www.w3.org/1999/xhtml"),
Yn(c,p,t,n,r,o,i,s,i?i[0]:n.__k&&we(n,0),a,l),i&&i.some(ye)),a&&x!="textarea"||(d="value",x=="progress"&&f==null?e.removeAttribute(d):f==null||f===e[d]&&(x!="pr\
ogress"||f)||ct(e,d,f,y[d],o),d="checked",b!=null&&b!=e[d]&&ct(e,d,b,y[d],o))}else y===_||a&&e.data==_||(e.data=_);return e}function pn(e,t,n,r){try{typeof e=="\
function"?t?t.__x=e(t)||1:r&&(r=r.__c||r.__e)&&(t=r.__x)&&(r.__x=null,typeof t=="function"?t():e(null)):e.current=t}catch(o){E.__e(o,n)}}function mn(e,t,n){var r,
o,i,s;if(E.unmount&&E.unmount(e),!(r=e.ref)||r.current&&r.current!=e.__e||pn(r,null,t,e),r=e.__c){if(r.componentWillUnmount)try{r.componentWillUnmount()}catch(a){
E.__e(a,t)}r.__P=r.__n=null}if(r=e.__k)for(s=0;s<r.length;s++)r[s]&&mn(r[s],t,typeof e.type!="function"||n&&!e.props.__P);n||((r=e.__c)&&(r=r.__z)&&(o=ft(r,i=[]))&&
(r==e.__e&&i.some(ye),ye(o),ye(r)),ye(e.__e)),e.__e=e.__c=e.__=null}function li(e,t,n){return this.constructor(e,n)}function de(e,t){var n,r,o,i;E.__&&E.__(e,t),
t.nodeType==9&&(t=t.documentElement),r=(n=e&&32&e.__u)?null:t.__k,t.__k=pt(F,{children:[e]}),o=[],i=[],dn(t,t.__k,r||gt,gt,t.namespaceURI,r?null:t.firstChild?Gn.
call(t.childNodes):null,o,r?r.__e:t.firstChild,n,i),Qn(o,t.__k,i),t.__k.props.children=null}E={__e:function(e,t,n,r){for(var o,i,s;t=t.__;)if((o=t.__c)&&(t=o.__v)&&!(1&o.__g)){o.__g|=4;try{if((s=(i=o.constructor)&&i.getDerivedStateFromError)&&o.setState(
i.getDerivedStateFromError(e)),o.componentDidCatch&&(o.componentDidCatch(e,r||{}),s=1),s&&8&o.__g)return void(o.__g|=2)}catch(a){e=a}}throw ht=0,e}},Bn=0,ti=function(e){
return e!=null&&e.constructor===qe},mt.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=xe({},this.state)),typeof e=="function"&&(e=
e(xe({},n),this.props)),e&&(xe(n,e),this.__v&&(t&&this.__k.push(t),jn(this)))},mt.prototype.forceUpdate=function(e){this.__v&&(this.__g|=4,e&&this.__h.push(e),jn(
this))},mt.prototype.render=F,ce=[],ht=0,Vn=function(e,t){return e.__v.__b-t.__v.__b},dt=Symbol(),qn=/(PointerCapture)$|Capture$/i,cn=0,un={},ni=0;var V=(l=>(l[l.idle=0]="idle",l[l.computing=1]="computing",l[l.waiting=2]="waiting",l[l.down=3]="down",l[l.transfer=4]="transfer",l[l.latency=5]="latency",l[l.timer=
6]="timer",l[l.offline=7]="offline",l))(V||{}),Re=["offline","available","downloading","training","uploading"],_e=(i=>(i[i.open=0]="open",i[i.delivered=1]="deli\
vered",i[i.late=2]="late",i[i.dropped=3]="dropped",i[i.crashed=4]="crashed",i))(_e||{}),Y="state ";async function M(e,t){let n=new URLSearchParams(location.search).
get("token")??"",r;try{r=await fetch(`/api/1/${e}`,{method:"POST",headers:{authorization:`Bearer ${n}`},body:JSON.stringify(t)})}catch{throw new Error("Cannot r\
each the server. Restart caps_runtime viewer.")}if(r.ok)return await r.json();let o=await r.text(),i=o.trim();try{i=JSON.parse(o).error}catch{}throw new Error(i)}
var z=class{constructor(t,n,r){this.endpoint=t;this.onResponse=n;this.onError=r}endpoint;onResponse;onError;#e=!1;#n;request(t){this.#n=t,this.#e||this.#t()}async#t(){
for(this.#e=!0;this.#n;){let t=this.#n;this.#n=void 0;try{let n=await M(this.endpoint,t);this.onResponse(n,t)}catch(n){this.onError(n)}}this.#e=!1}};function ke({role:e}){return e==="server"||e==="site"}function ie(e){return e.nodes[0]?.role==="client"}function pe(e,t){return e.nodes.flatMap((n,r)=>n.role===
t?r:[])}function vt(e){let t=new Map;for(let[r,o]of e.edges)e.nodes[o]?.role==="site"&&t.set(r,o);let n=new Map;return e.nodes.forEach((r,o)=>{if(ke(r))return;let i=t.
get(o)??-1;n.has(i)||n.set(i,[]),n.get(i)?.push(o)}),n}function yt({run:e,population:t,cohort:n,node:r}){let o=pe(e,"server");if(t){let s=[...n?.turns??[]].sort(
(l,c)=>c.round-l.round||(c.end??e.end)-(l.end??e.end)).map(l=>l.node),a=r===null||s.includes(r)?[]:[r];return[...new Set([...o,...a,...s])]}let i=e.nodes.length>
8?e.stragglers:[];return[...new Set([...o.slice(0,1),...i.slice(0,3).map(([s])=>s),...o,...pe(e,"site"),...e.nodes.keys()])]}function xt({run:e,event:t},n){return e.
periods.filter(({first:o})=>o<=t).at(-1)?.stragglers.find(([o])=>o===n)?.[1]}var Zn=12,ui=1.5,ci=60;function er(e){return Math.max(e.pace*Zn,e.opening)}function Ue(e){return er(e)/Zn/ui}function Ge(e){let t=er(e),r=e.state===2&&e.end<2*t||
e.events===0?e.end*1.02:t;return{window:[Math.floor(-e.pace/4),Math.max(Math.ceil(r),1e3)],speed:Math.max(Ue(e),e.end/ci)}}function Ke(e){let{metrics:t,ended:n}=e,
r=n?.status==="diverged",o=ie(e)&&!r,i=(...a)=>a.find(l=>t.includes(l))??[],s=[i(...o?["train_loss"]:[],"loss","train_loss","train_backward_loss","steps"),r?i("\
norm","test_loss"):i("test_acc","val_acc","test_loss","val_loss","norm","waited")].flat();return s.length>0?s:t.slice(0,2)}var wt=class{constructor(t){this.state=
t}state;#e=new Set;set(t){let n=new Set;for(let r of Object.keys(t))this.state[r]!==t[r]&&n.add(r);if(n.size!==0){this.state={...this.state,...t};for(let r of[...this.#e])
r(n)}}subscribe(t){return this.#e.add(t),()=>this.#e.delete(t)}redraw(t,n){let r=!1,o=()=>{r||(r=!0,requestAnimationFrame(()=>{r=!1,n()}))};return this.subscribe(
i=>{t.some(s=>i.has(s))&&o()}),o(),o}};var tr={reading:250,growing:1500};function kt(e){let{run:t,following:n}=e.state;e.set({following:!n&&t.state===1,playing:!1})}var _t=class{constructor(t,n){this.
store=t;this.cursor=n;this.#n=t.state.run.state===0,t.subscribe(r=>{r.has("run")&&this.#t()}),this.#t(),t.state.following&&this.#r()}store;cursor;#e=!1;#n;async seekWhenAvailable(t){
let{recording:n}=this.store.state,r=()=>{let{run:o}=this.store.state;return o.first+o.events>t||o.state===2};for(;this.store.state.recording===n&&!r();)await new Promise(
o=>setTimeout(o,100));this.store.state.recording===n&&await this.cursor.go(`goto ${t}`)}#t(){let{state:t}=this.store.state.run;this.#e||t===2||(this.#e=!0,setTimeout(
()=>{this.#i().then(()=>this.store.set({connected:!0})).catch(n=>{this.store.set({connected:!1,following:!1}),this.cursor.onError(n)}).finally(()=>{this.#e=!1,this.#t()})},
t===0?tr.reading:tr.growing))}async#i(){let{recording:t,run:n}=this.store.state,r=await M("growth",{recording:t}),i=r.state===2||r.edition!==n.edition?await M("\
run",{recording:t}):null,{state:s}=this.store;if(s.recording!==t||s.run!==n)return;let a=s.metrics.join()===Ke(n).join(),l=Ge(n);if(i)this.store.set({run:i,revision:s.
revision+1});else{let p=r.events===n.events&&r.end===n.end;Object.assign(n,r),p||this.store.set({revision:s.revision+1})}let{speed:c,window:d}=Ge(i??n);s.speed===
l.speed&&this.store.set({speed:c});let m=s.window.join();m===l.window.join()&&m!==d.join()&&this.store.set({window:d});let h=Ke(i??n);a&&h.join()!==s.metrics.join()&&
this.store.set({metrics:h}),this.#n&&r.state!==0&&(this.#n=!1,s.event===this.cursor.start&&!s.playing&&r.state===1&&this.store.set({following:!0})),this.store.state.
following&&this.#r()}#r(){let{run:t,window:n,following:r}=this.store.state,o=n[1]-n[0];this.cursor.scrub(t.end),this.store.set({following:r&&t.state!==2}),(t.end>
n[1]-o/10||t.end<n[0])&&this.cursor.window([t.end-o*.85,t.end+o*.15])}};var ur,te,nr,fn=Object.is,St=0,cr=[],Ct=[],H=E,rr=H.__r,or=H.diffed,ir=H.__c,sr=H.unmount;function Mt(e){var t=ur++;H.__h&&H.__h(te,t,St||e),St=0;var n=te.__H||
(te.__H={__:[],__h:[]});return n.__[t]||(n.__[t]={})}function C(e){return St=1,Tt(pr,e)}function Tt(e,t,n){var r,o=Mt(2);return o.t=e,o.__c||(o.__=[n?n(t):pr(void 0,
t),function(i){var s=(o.__N||o.__)[0],a=o.t(s,i);fn(s,a)||(o.__N=[a,o.__[1]],o.__c.setState({}))}],o.__c=te,te.__f||(te.__f=!0,te.shouldComponentUpdate=(r=te.shouldComponentUpdate,
function(i,s,a){var l=this.__H;if(!l)return!0;var c=!1,d=this.props!=i;if(l.__.some(function(h){h.__N&&(c=!0,fn(h.__[0],h.__N[0])||(d=!0))}),r){var m=r.call(this,
i,s,a);return c?m||d:m}return!c||d}))),o.__}function $(e,t){var n=Mt(3);!H.__s&&gn(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,te.__H.__h.push(n))}function Pt(e,t){var n=Mt(
4);!H.__s&&gn(n.__H,t)&&(n.__P=!1,n.__=e,n.u=t,te.__h.push(n))}function ne(e){return St=5,Ce(function(){return{current:e}},[])}function Ce(e,t){var n=Mt(7);return gn(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function dr(e){for(var t,n=[],r=function(){try{Ye(t)}catch(o){e?H.__e(o,{__:(t=t.__P)&&t.__v}):(t.__c=function(){throw o},n.push(t))}};t=Ct.shift();)r();Ct=n}function di(){
var e;do for(dr(1);e=cr.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(Ye),t.__h.some(hn),t.__h=[]}catch(n){t.__h=[],H.__e(n,e.__v)}}while(Ct.length)}H.__k=dr,
H.__r=function(e){rr&&rr(e);var t=e.__c,n=t.__H;n&&(te==t?t.__h=[]:(n.__h.some(Ye),n.__h.some(hn)),n.__h=[],n.__.some(function(r){r.__N&&(r.__=r.__N),r.u=r.__N=
void 0})),te=t,ur=0},H.diffed=function(e){or&&or(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&lr(cr.push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),te=null},
H.__c=function(e,t){t.some(function(n){try{n.__h.some(Ye),n.__h=n.__h.filter(function(r){return!r.__||hn(r)})}catch(r){n.__h=[function(){throw r}]}}),ir&&ir(e,t)},
H.unmount=function(e){sr&&sr(e);var t,n,r=e.__c;r&&r.__H&&(r.__H.__.some(function(o){try{if(o.__P&&o.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||!n.__c.__P);)n=n.
__;n=n&&n.__c}o.__P=n,lr(Ct.push(o))}else Ye(o)}catch(i){t=i}}),r.__H=void 0,t&&H.__e(t,r.__v))};var ar=typeof requestAnimationFrame=="function";function pi(e){
var t=function(){clearTimeout(n),ar&&cancelAnimationFrame(r),setTimeout(e)},n=setTimeout(t,35),r=ar&&requestAnimationFrame(t)}function lr(e){e!=1&&nr==H.requestAnimationFrame||
((nr=H.requestAnimationFrame)||pi)(di)}function Ye(e){var t=e.__c;typeof t=="function"&&(e.__c=void 0,t())}function hn(e){e.__c=e.__()}function gn(e,t){return!e||
e.length!=t.length||t.some(function(n,r){return!fn(n,e[r])})}function pr(e,t){return typeof t=="function"?t(e):t}function Et(e,t){document.cookie=`caps_${e}=${t}; max-age=31536000; samesite=strict`}function Xe(e){let t=`caps_${e}=`;return document.cookie.split("; ").find(n=>n.
startsWith(t))?.slice(t.length)}function Me(e,t){let n=0;for(let r=0;r<t;++r)mr.has(e.kinds[r]??"")||++n;return mr.has(e.kinds[t]??"")?-1:n%6}var mr=new Set(["start","stop","evaluation_due","e\
dge_full","transfer_progress","gradient_ready","timer","crash","down","proposal","view"]),Je=Object.values(V).filter(e=>typeof e=="number");function X(e){return R().
activities[e]??""}function Ne(e){return R().clients[Re.indexOf(e)]??""}var bn,fr=[];function mi(){let e=getComputedStyle(document.documentElement),t=n=>e.getPropertyValue(
`--${n}`).trim();return{text:t("text"),muted:t("muted"),faint:t("faint"),line:t("line"),edge:t("edge"),background:t("background"),accent:t("accent"),activities:Je.
map(n=>t(V[n])),clients:Re.map(t),kinds:[1,2,3,4,5,6].map(n=>t(`kind-${n}`)),series:[1,2,3,4,5,6,7,8].map(n=>t(`series-${n}`)),font:e.fontFamily}}function R(){return bn??=
mi(),bn}function Le(e){fr.push(e)}function hr(){bn=void 0;for(let e of fr)e()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",hr);function Rt(){
let e=document.documentElement,t=getComputedStyle(e).colorScheme==="dark";e.dataset.theme=t?"light":"dark",Et("theme",e.dataset.theme),hr()}function gr(){let e=Xe(
"theme");e&&(document.documentElement.dataset.theme=e)}var br=matchMedia("(prefers-reduced-motion: reduce)"),$t=[[0,34,78],[50,65,109],[87,93,109],[112,113,115],
[138,134,120],[165,156,116],[195,179,105],[225,204,85],[254,232,56]];function Qe(e){let t=Math.min(Math.max(e,0),1)*($t.length-1),n=Math.min(Math.floor(t),$t.length-
2),r=$t[n],o=$t[n+1];return`rgb(${r.map((s,a)=>Math.round(s+(o[a]-s)*(t-n))).join(",")})`}function L(e,...t){let[,n]=Tt(o=>o+1,0),r=e.state;return $(()=>(e.state!==r&&n(0),e.subscribe(o=>t.some(i=>o.has(i))&&n(0))),[e]),e.state}function Nt(){let[,e]=Tt(
t=>t+1,0);$(()=>Le(()=>e(0)),[])}function Lt(e){let[t,n]=C({width:0,height:0});return Pt(()=>{let r=e.current,o=new ResizeObserver(()=>n({width:r.clientWidth,height:r.
clientHeight}));return o.observe(r),()=>o.disconnect()},[]),t}function At(e,t,n){let[r,o]=C({result:null,error:""});return $(()=>{let i=!0;if(!n)return;let s=setTimeout(
()=>{M("command",{recording:e,event:t,line:n}).then(a=>i&&o({result:a,error:""}),a=>i&&o({result:null,error:a.message}))},80);return()=>{i=!1,clearTimeout(s)}},
[e,t,n]),n?r:{result:null,error:""}}function Ze(e,t){let{recording:n,event:r,playing:o}=L(e,"recording","event","playing"),[i,s]=C(r);return!o&&i!==r&&s(r),At(n,
o?i:r,t)}function Ae(e,t,n){let{recording:r,event:o,playing:i,commands:s}=L(e,"recording","event","playing","commands","pinned"),[a,l]=C({response:null,error:""});
return $(()=>{if(i)return;let c=!0,d=setTimeout(()=>{let{first:m,nodes:h}=e.state.run;n(e.state,o<m?m+h.length-1:o).then(p=>c&&l({response:p,error:""}),p=>c&&l(
{response:null,error:p.message}))},80);return()=>{c=!1,clearTimeout(d)}},[r,o,i,s,t]),a}var fi=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function vn(e){return fi.find(([,t])=>Math.abs(e)>=t)??["ns",1]}var[Fe,ae,me]=[1e9,6e10,36e11];function Ft(e,t){
let n=Fe/10**t,r=Math.round(e/n)*n,o=r%ae/Fe;return[r>=me&&`${Math.floor(r/me)} h`,r%me>=ae&&`${Math.floor(r%me/ae)} min`,o>0&&`${o.toFixed(t)} s`].filter(Boolean).
join(" ")}function T(e,t=0){let[n,r]=vn(e),o=t>0?Math.min(6,Math.max(0,Math.ceil(Math.log10(r/t)))):-1;if(e>=me&&o<0)return Ft(Math.round(e/ae)*ae,0);if(e>=ae)return Ft(
e,Math.max(o,0));let i=e/r,s=o<0?String(Number(i.toPrecision(4))):i.toFixed(o);return e===0?"0":`${s} ${n}`}function fe(e){return e.toLocaleString("en-US")}function et(e){
return e.replace(/\/?[^/]*$/,"")||"."}function I(e){if(e==null)return"\u2013";if(Number.isInteger(e)&&Math.abs(e)<1e6)return String(e);let t=Math.abs(e);return t>=
1e6||t<.001&&t>0?e.toExponential(2).replace("e+","e"):String(Number(e.toPrecision(4)))}function De(e){for(let[t,n]of[["TB",1e12],["GB",1e9],["MB",1e6],["kB",1e3]])
if(e>=n)return`${(e/n).toPrecision(3)} ${t}`;return`${e} B`}function re(e){return e.replaceAll("_"," ")}function Ie(e){return e.charAt(0).toUpperCase()+e.slice(
1)}function D(e,t){return e.nodes[t??-1]?.name??"all"}function Dt(e,t,n,r){let o=D(e,r);return r<0?V[n]:n===2?`waiting for ${o}`:n===6?`waiting for a timeout or\
 timer${r===t?"":` of ${o}`}`:`${r===t?"own message":`message from ${o}`} in flight (${V[n]})`}function It(e,t){let n=i=>e.nodes.find(s=>s.id===i)?.name??`node ${i}`,
o=t.source>=0&&t.source!==t.destination?` from ${n(t.source)}`:"";return`${n(t.destination)} ${hi(t)}${o}`}function hi(e){return e.kind==="gradient_ready"?e.norm===
null?"finished computing":"computed a gradient":e.kind==="start"?"started":e.kind==="stop"?"stopped":e.kind==="evaluation_due"?"reported its model":e.kind==="cr\
ash"||e.kind==="down"?"went down":e.kind==="timer"?"handled a timer":e.kind==="edge_full"?"waited for a full edge":e.kind==="transfer_progress"?"waited for a sl\
ow transfer":`received \u201C${re(e.kind)}\u201D`}function vr(e){let{protocol:t,model:n,data:r}=e.scenario,o=new Map;for(let a of e.nodes)o.set(a.role,(o.get(a.
role)??0)+1);let i=[...o].map(([a,l])=>`${fe(l)} ${a}${l===1?"":"s"}`).join(", "),s=[t,n&&r?`${n} on ${r}`:n];return[i,...s,`${e.clock} clock`,T(e.end)].filter(
Boolean).join(" \xB7 ")}function ee(e,t){let n=({name:s,fork:a})=>a?a.settings.join(", ")||"unchanged fork":s,r=s=>n(s)+(s.fork?` at ${T(s.fork.time)}`:""),o=e[t];
if(!o)return"";for(let s of[n,r])if(e.filter(a=>s(a)===s(o)).length===1)return s(o);let i=o.file.split("/").at(-2)??o.file;return o.fork?`${n(o)} (${i})`:i}var q=e=>`${e}\
px`;var le=7;function ze(e){let t=Math.floor(Math.log10(e));return[1,2,5,10].map(n=>+`${n}e${t}`).find(n=>n>=e*(1-1e-9))}function zt(e,t,n){let r=Math.ceil(e/n-1e-9),
o=Math.floor(t/n+1e-9)-r+1;return Array.from({length:o},(i,s)=>Number(((r+s)*n).toPrecision(15)))}function Ot(e){return Math.max(0,Math.ceil(-Math.log10(e)-1e-9))}
var gi=[...[15,30].map(e=>e*Fe),...[1,2,5,10,15,30].map(e=>e*ae),...[1,2,3,6,12,24].map(e=>e*me)];function bi(e,t,n){let r=24*me,o=s=>s<=10*Fe?ze(Math.max(1,s)):
gi.find(a=>a>=s)??r*ze(s/r),i=(t-e)/Math.max(n,56);for(let s=o(i*Math.max(56,n/14));;s=o(s*1.1)){let a=zt(Math.max(e,0),t,s).map(l=>({value:l,label:Ft(l,Ot(s/Fe))||
"0"}));if(a.every(({label:l})=>(l.length*le+8)*i<=s))return a}}function Ht(e,t,n){if(t>2*ae)return bi(e,t,n);let[r,o]=vn(t),i=c=>ze(Math.max(1,(t-e)*c/Math.max(
n,c))),s=(c,d)=>c===0?"0":`${(c/o).toFixed(Ot(d/o))} ${r}`,a=s(t,i(56)).length*le,l=i(Math.max(56,a+16,n/14));return zt(Math.max(e,0),t,l).map(c=>({value:c,label:s(
c,l)}))}function se(e){let t=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let r of e)r!==null&&(t=Math.min(t,r),n=Math.max(n,r));return[t,n]}var yn=e=>e.filter(
t=>t!==0).map(Math.abs);function wr(e){let t=Float64Array.from(yn(e)).sort(),[n=1,r=1,o=1]=[0,t.length>>2,-1].map(i=>t.at(i));return o>100*r||o>1e6*n}function _r(e,t,n){
let r=Math.max(2,Math.floor(n)),[o,i]=se(e);if(!t||o===0&&i===0)return yr(e,r);if(o<=0)return vi(e,r);if(i>=10*o)return xr(o,i,r);let s=yr(e,r).ticks.filter(a=>a.
value>0);return s.length<2?xr(o,i,r):jt(s,Math.log10,o)}function jt(e,t,n=Number.POSITIVE_INFINITY){let[r,o]=se(e.map(a=>a.value)),i=t(Math.min(r,n)),s=t(o)-i;return{
ticks:e,position:a=>(t(a)-i)/s}}var kr=e=>e>=.001&&e<1e6,Sr=e=>e.toExponential().replace("e+","e").replace(/e0$/,"");function Cr(e,t,n){let r=Math.floor(e/n+1e-5),
o=Math.max(Math.ceil(t/n-1e-5),r+1);return zt(r*n,o*n,n)}function yr(e,t){let[n,r]=se(e),o=Math.max(-n,r);r-n<=o*1e-6&&([n,r]=o===0?[0,1]:[Math.min(n,0),Math.max(
r,0)]);let i=e.every(Number.isInteger)?1:0,s=ze(Math.max(i,(r-n)/t)),a=o===0||kr(o),l=Cr(n,r,s).map(c=>({value:c,label:a?c.toFixed(Ot(s)):Sr(c)}));return jt(l,c=>c)}
function Mr(e){let t=yn(e).every(kr);return e.map(n=>({value:n,label:t?String(n):Sr(n)}))}function Tr(e,t,n){let[r,o]=[Math.log10(e),Math.log10(t)];return Cr(r,
o,ze(Math.max(1,(o-r)/n)))}function xr(e,t,n){let r=3*Math.log10(t/e)<n?[1,2,5]:[1],o=Tr(e,t,n).flatMap(s=>r.map(a=>+`${a}e${s}`)),i=o.filter((s,a)=>(o[a+1]??1/0)>
e&&(o[a-1]??0)<t);return jt(Mr(i.length>1?i:o),Math.log10)}function vi(e,t){let[n,r]=se(e),o=n<0&&r>0?2:1,[i,s]=se(yn(e)),a=Tr(i,s,Math.max(1,t/o-1)),[l=0,c=1]=a,
d=(m,h)=>a.filter((p,g)=>(g===0?0:10**(a[g-1]??0))<h).map(p=>m*+`1e${p}`);return jt(Mr([...d(-1,-n).reverse(),0,...d(1,r)]),m=>m&&Math.sign(m)*(Math.log10(Math.
abs(m))+c-2*l))}var yi=Symbol.for("pv"),xi=0;function u(e,t,n,r,o,i){t||(t={});var s,a,l=t;if("ref"in l&&typeof e!="function")for(a in l={},t)a=="ref"?s=t[a]:l[a]=t[a];var c={type:e,props:l,key:n,ref:s,__k:null,
__:null,__b:0,__e:null,__c:null,constructor:yi,__v:--xi,__i:-1,__u:0};return(o||i)&&(c.__source=o,c.__self=i),E.vnode&&E.vnode(c),c}function Pr({store:e,cursor:t,open:n}){let{run:r,recordings:o,recording:i}=e.state,[s,a]=C([]);$(()=>{let c=!0;return a([]),M("forks",{recording:i}).then(({forks:d})=>c&&
a(d.filter(m=>m.recording===null))).catch(t.onError),()=>{c=!1}},[i]);let l=c=>{if(!s.some(({file:d})=>d===c))return n(Number(c));M("open_fork",{recording:i,file:c}).
then(d=>n(d.recording)).catch(t.onError)};return o.length+s.length===1?u("h1",{title:r.file,children:r.name}):u("select",{"aria-label":"Recording",value:i,onChange:c=>l(
c.currentTarget.value),children:[o.map((c,d)=>u("option",{value:d,title:c.file,children:ee(o,d)})),s.length>0&&u("optgroup",{label:"Saved forks",children:s.map(
({file:c,settings:d,time:m})=>u("option",{value:c,title:et(c),children:[d.join(", ")||"unchanged fork"," at ",T(m)]}))})]})}function he({label:e,close:t,children:n}){let r=ne(null);return Pt(()=>{r.current?.querySelector("[autofocus]")?.focus()},[]),u("div",{class:"backdrop",onClick:t,
children:u("div",{ref:r,tabIndex:-1,role:"dialog","aria-modal":"true","aria-label":e,onClick:o=>o.stopPropagation(),onKeyDown:o=>{o.key==="Escape"&&(o.stopPropagation(),
t())},children:n})})}function Er({ended:e}){let[t,n]=C(!1);if(!e?.status)return null;let{status:r,text:o,warnings:i=[]}=e,s=i.length;if(r==="ok"&&s===0)return null;let a=()=>n(!1);return u(
F,{children:[u("button",{type:"button",class:"run-status",onClick:()=>n(!0),children:[r,s>0&&`, ${s} ${s===1?"warning":"warnings"}`]}),t&&u(he,{label:"Run statu\
s",close:a,children:[u("h2",{children:["Status: ",r]}),u("ul",{class:"run-warnings",children:[o&&u("li",{children:o}),i.map(l=>u("li",{children:l}))]}),u("butto\
n",{type:"button",autofocus:!0,onClick:a,children:"Close"})]})]})}function wi(e){return e.problem?e.problem:e.state===0?`Loading: ${e.events} events so far\u2026`:e.state===1?"":e.ended?e.ended.text:"Incomplete recording: the \
run did not finish."}function Rr({store:e,cursor:t,open:n,tour:r}){let{run:o,error:i,tour:s}=L(e,"run","revision","recording","recordings","error","help","tour"),
a=i||wi(o);return u("header",{children:[u(Pr,{store:e,cursor:t,open:n}),u("p",{class:"muted",children:vr(o)}),o.scenario.target_note&&u("p",{class:"muted",title:o.
scenario.target_note,children:o.scenario.target_note}),a&&u("p",{class:"status",role:"status",title:a,children:a}),u(Er,{ended:o.ended}),r&&s===null&&u("button",
{type:"button",class:"start-tour",onClick:r,children:"Take a one-minute tour"}),u("button",{type:"button",title:"Time per node and busiest links (b)",onClick:()=>e.
set({breakdown:!0}),children:"Time breakdown"}),u("button",{type:"button",class:"plain","aria-label":"Toggle dark mode",title:"Toggle dark mode",onClick:Rt,children:"\
\u25D0"}),u("button",{type:"button",class:"plain","aria-label":"Help",title:"Help (?)",onClick:()=>e.set({help:!e.state.help}),children:"?"})]})}var _i=1.5;function tt(e,t){
let{speed:n,run:r}=e.state,o=n*_i**t;e.set({speed:Math.min(Math.max(o,r.pace/1e3),Math.max(r.end,1))})}function Nr({store:e,cursor:t,player:n}){let{playing:r,speed:o,
run:i,following:s,connected:a}=L(e,"playing","speed","run","revision","following","connected"),l=(c,d,m,h="plain")=>u("button",{type:"button",class:h,"aria-labe\
l":c,title:c,onClick:m,children:d});return u("div",{class:"playback",role:"toolbar","aria-label":"Playback",children:[l("Previous round (shift \u2190)","\xAB",()=>{
t.go("back round")}),l("Previous event (\u2190)","\u2039",()=>{t.go("back")}),u("button",{type:"button",class:"play",title:"space",disabled:i.events===0,onClick:()=>n.
toggle(),children:r?"Pause":"Play"}),l("Next event (\u2192)","\u203A",()=>{t.go("step")}),l("Next round (shift \u2192)","\xBB",()=>{t.go("step round")}),u("span",
{class:"speed",children:[l("Slower (,)","\u2212",()=>tt(e,-1)),u("output",{"aria-label":"Speed",children:[T(Number(o.toPrecision(2))),"/s"]}),l("Faster (.)","+",
()=>tt(e,1))]}),u("span",{class:"space"}),i.state===1&&a&&u("button",{type:"button",class:"live","aria-pressed":s,title:"Follow the live run (l)",onClick:()=>kt(
e),children:"live"}),u(ki,{store:e})]})}function ki({store:e}){let{time:t,run:n}=L(e,"time","run","revision");return u("output",{class:"clock","aria-label":"Run\
 time",children:[T(t,n.pace/10)," ",u("span",{class:"muted",children:["/ ",T(n.end)]})]})}var $r=16,Si=5e3,Ci={computing:"Computing a gradient",waiting:"Waiting\
 for the work of another node",latency:"Waiting for a message that is crossing the latency of its route",transfer:"Waiting for a message that is being transmitt\
ed or queued",timer:"Waiting for a timer, such as the timeout for a lost message",idle:"Not started, finished, or not sampled for a round",down:"Crashed or stop\
ped",offline:"Offline according to the availability trace"};function Lr({store:e}){let{colorMetric:t,run:n,moment:r,edges:o,grouped:i,population:s}=L(e,"colorMe\
tric","run","revision","moment","edges","grouped","population"),[a,l]=se(r?.values??[]),c=n.kinds.map((g,f)=>[g,Me(n,f)]).filter(([,g])=>g>=0).slice(0,6),d=g=>{
let f=n.nodes.findIndex(b=>b.id===g);f>=0&&e.set({node:f})},m=ie(n)&&n.nodes.length<=Si&&u("select",{"aria-label":"View",value:String(s),onChange:g=>e.set({population:g.
currentTarget.value==="true"}),children:[u("option",{value:"false",children:"graph"}),u("option",{value:"true",children:"population"})]}),h=n.nodes.length>$r&&u(
"input",{type:"number","aria-label":"Find a node",placeholder:"find node",onInput:g=>d(g.currentTarget.valueAsNumber)}),p=Object.entries(Ci).filter(([g])=>g!=="\
offline"||ie(n));return s?u("div",{class:"legend",children:[m,h]}):u("div",{class:"legend",children:[m,u("select",{"aria-label":"Node color",value:t,onChange:g=>e.
set({colorMetric:g.currentTarget.value}),children:[u("option",{value:"",children:"activity"}),n.metrics.map(g=>u("option",{value:g,children:re(g)}))]}),t?u("spa\
n",{class:"scale",children:[Number.isFinite(a)?I(a):"no value yet"," ",u("i",{class:"ramp"})," ",Number.isFinite(l)?I(l):""]}):p.map(([g,f])=>u("span",{title:f,
children:[u("i",{class:g})," ",g]})),c.map(([g,f])=>u("span",{children:[u("i",{class:`message kind-${f+1}`})," ",re(g)]})),u("select",{"aria-label":"Edge width",
value:o,onChange:g=>e.set({edges:g.currentTarget.value}),children:[u("option",{value:"bytes",children:"edges by bytes"}),u("option",{value:"latency",children:"e\
dges by latency"})]}),n.nodes.length>$r&&u("label",{children:[u("input",{type:"checkbox",checked:i,onChange:g=>e.set({grouped:g.currentTarget.checked})})," ","g\
roup nodes"]}),h]})}var Ar=["compute","transfer","latency","waiting","offline","unsampled"],Mi=6,Fr=e=>`${(100*e).toFixed(1)}%`;function Ti({overview:e,nodes:t}){let n=Math.max(...e.
map(o=>o.total)),r=Ar.filter(o=>e.some(i=>i[o]>0));return u(F,{children:[u("p",{class:"presets",children:r.map(o=>u("span",{children:[u("i",{class:`part-${o}`}),
" ",o]}))}),u("table",{"aria-label":"Time per node",children:e.map(o=>u("tr",{children:[u("td",{children:o.name}),u("td",{class:"stack",children:Ar.filter(i=>o[i]>
0).map(i=>u("span",{class:`part-${i}`,style:{width:`${100*o[i]/n}%`},title:`${i}: ${T(1e9*o[i])} (${Fr(o[i]/o.total)})`}))}),u("td",{class:"number",children:T(1e9*
o.total)})]}))}),e.length<=t.length&&u("p",{class:"muted",children:"Shows only the busiest and the most idle nodes."})]})}function Pi({links:e}){return u("table",
{"aria-label":"Busiest links",children:[u("tr",{children:[u("th",{children:"link"}),["Mbit/s","traffic","utilization"].map(t=>u("th",{class:"number",children:t}))]}),
e.slice(0,Mi).map(t=>u("tr",{children:[u("td",{children:t.name}),u("td",{class:"number",children:I(8*t.capacity/1e6)}),u("td",{class:"number",children:De(Math.round(
t.bytes))}),u("td",{class:"number",children:Fr(t.utilization)})]}))]})}function Ei({recording:e}){let[t,n]=C(null);return $(()=>{M("breakdown",{recording:e}).then(
n,n)},[]),t===null?u("p",{class:"muted",children:"Analyzing\u2026"}):t instanceof Error?u("p",{class:"error",children:t.message}):u(F,{children:[t.findings.map(
r=>u("p",{children:r})),t.overview.length>0&&u(Ti,{...t}),t.links.length>0&&u(Pi,{...t}),t.notes.map(r=>u("p",{class:"muted",children:r}))]})}function Dr({store:e}){
let{breakdown:t,recording:n}=L(e,"breakdown","recording");if(!t)return null;let r=()=>e.set({breakdown:!1});return u(he,{label:"Time breakdown",close:r,children:u(
"div",{class:"breakdown",children:[u("h2",{children:"Time breakdown"}),u(Ei,{recording:n},n),u("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})]})})}var $i=8,Ri=6,Ni=1e3;function Wt({recordings:e,recording:t}){let n=o=>e[o]?.name==="tour",r=e[t]?.fork?.parent;return[...e.keys()].filter(o=>o!==t&&n(o)===n(t)).
sort((o,i)=>+(i===r)-+(o===r)).slice(0,Ri-1)}function Bt(e,t){let n=new Set,r="";for(let o of[e.recording,...Wt(e)].sort((i,s)=>i-s))if(o<=t){let i=o;for(;n.has(
ge(i));)++i;n.add(r=ge(i))}return r}function ge(e){let{series:t}=R();return t[e%t.length]??""}function Te({run:e},t){return t.recordings.length===1&&e.nodes.length<=
$i}function Oe(e){return e?.spread.of==="joined model"}function Ir(e,t){return t.recordings.flatMap(n=>e[n]?.fork?.time??[])}function zr(e,t){let n=Wt(e).filter(
i=>!t.includes(i)),[r,o]=C({});return $(()=>{let i=!0,s=async l=>{let c=await M("growth",{recording:l});i&&(o(d=>({...d,[l]:c})),c.state!==2&&setTimeout(a,Ni,l))},
a=l=>{s(l).catch(()=>{})};return n.forEach(a),()=>{i=!1}},[n.join()]),{recordings:[e.recording,...n],end:Math.max(1,e.run.end,...n.map(i=>r[i]?.end??0)),revision:[
e.revision,e.run.state,...n.map(i=>[r[i]?.events,r[i]?.state])].join()}}function xn(e,{end:t}){return{metric:e,from:0,to:t,columns:700}}function Or(e,t){let[n,r]=C(
{}),o=Ce(()=>[],[]);return $(()=>{if(t)for(let i of e.recordings){let s=a=>r(l=>({...l,[i]:a}));(o[i]??=new z("states",s,a=>s(a))).request({recording:i})}},[t,JSON.
stringify(e)]),n}function Hr(e,t,n){let[r,o]=C({}),i=Ce(()=>e.recordings.map((c,d)=>{let m=h=>o(p=>({...p,[n]:{...p[n],[d]:h}}));return new z("curves",m,()=>m(null))}),
[n,e.recordings.length]),a=n==="loss"&&ie(e.run)?[]:pe(e.run,"server"),l=Te(e,t)?[]:[e.node??0,...a.slice(0,1)];return $(()=>{for(let c of t.recordings)i[c]?.request(
{recording:c,nodes:l,...xn(n,t)})},[i,JSON.stringify([t,l])]),r[n]??{}}function Li(e){let t=null;return e.map(n=>n===null?null:(t=t===null?n:.9*t+.1*n,t))}function jr(e,t,n,r){
let{run:o,node:i,recordings:s}=e,a=r?Li:d=>d,[l]=pe(o,"server"),c={lines:[],band:null,nonFinite:[]};for(let d of[...t.recordings].reverse()){let m=n[d];if(!m)continue;
let{times:h,spread:p}=m,g=Oe(m)&&Te(e,t)?R().text:Bt(e,d),f=m.curves.find(S=>i!==null&&S.node===i),b=S=>c.lines.push({...S,times:h,values:a(S.values)});if(Te(e,
t)&&!Oe(m)){for(let S of[...m.curves].reverse())b({label:D(o,S.node),color:ge(S.node??0),emphasis:f?S===f?"strong":"faint":"normal",values:S.values});for(let[S,
P]of m.non_finite)c.nonFinite.push({time:S,color:ge(P??0)});continue}let v=p.count>1?p.aggregation:p.of,y=f?D(o,i):v,_=m.curves.find(S=>S.node===l&&S!==f),x=p.low.
some((S,P)=>S!==p.high[P]),w=_?.values.every((S,P)=>S===p.middle[P]),k=p.count>1&&(f!==void 0||!w);_&&k&&t.recordings.length===1&&b({label:D(o,_.node),color:ge(
g===ge(0)?1:0),emphasis:"normal",values:_.values}),b({label:t.recordings.length>1?`${ee(s,d)}, ${y}`:y,color:g,emphasis:"strong",values:f?.values??p.middle}),d===
e.recording&&x&&(c.band={of:p.of,color:g,times:h,low:a(p.low),high:a(p.high)});for(let S of new Set(m.non_finite.map(([P])=>P)))c.nonFinite.push({time:S,color:g})}
return c}function Ai(e){let t=e.replace(/^[=+\-@\t\r]/,"'$&");return/[",\r\n]/.test(t)?`"${t.replaceAll('"','""')}"`:t}function Wr(e){let t=e.flatMap(({name:o,run:i,data:s})=>{
let a=new Map(s.times.map((l,c)=>[l,c]));return s.curves.map(({node:l,values:c})=>({title:(o&&`${o}: `)+(Oe(s)?s.spread.of:D(i,l)),at:d=>c[a.get(d)??-1]??""}))}),
n=[...new Set(e.flatMap(({data:o})=>o.times))];return[["seconds",...t.map(({title:o})=>Ai(o))],...n.sort((o,i)=>o-i).map(o=>[o/1e9,...t.map(({at:i})=>i(o))])].map(
o=>`${o.join(",")}
`).join("")}function Br(e){let t=e.cloneNode(!0),n=16,r=e.height.baseVal.value;for(let o of e.querySelectorAll("title")){let i=document.createElementNS(t.namespaceURI,
"text");i.textContent=o.textContent,i.setAttribute("x","16"),i.setAttribute("y",String(r+=n));let s=o.parentElement?.getAttribute("stroke");s&&i.setAttribute("f\
ill",s),t.append(i)}for(let o of[t,t.querySelector("rect")])o?.setAttribute("height",String(r+n));return new XMLSerializer().serializeToString(t)}function wn(e,t,n){
let r=document.createElement("a");r.href=URL.createObjectURL(new Blob([e],{type:t})),r.download=n,r.click(),setTimeout(()=>URL.revokeObjectURL(r.href),1e3)}function Fi({store:e,cursor:t,other:n}){let{recording:r,recordings:o,run:i}=e.state,[s,a]=C(null);if($(()=>{let g=!0;return a(null),i.state===2&&Promise.all([M(
"apart",{recording:r,other:n}),M("apart",{recording:n,other:r})]).then(f=>g&&a(f)).catch(()=>{}),()=>{g=!1}},[i,n]),!s)return null;let[l,c]=s,d=i.first+2*i.nodes.
length;if(l.event!==null&&l.event<d)return null;let m=ee(o,n);if(l.event===null)return u("span",{children:["identical to ",m]});if(l.time===null)return u("span",
{children:["ends before ",m]});let h=Math.min(l.time,c.time??l.time),p=()=>{if(h===l.time)return void t.go(`goto ${l.event}`);e.set({playing:!1}),t.scrub(h),t.show(
h)};return u("button",{type:"button",class:"link",title:`Go to the first difference from ${m}`,onClick:p,children:["first difference at ",T(h)]})}function Di({store:e,
cursor:t}){let{recording:n,recordings:r}=e.state,{fork:o,file:i=""}=r[n]??{};if(!o)return null;let s=o.settings.join(", ");return[u("span",{class:"branch-point",
title:s,children:[u("button",{type:"button",class:"link",title:`Go to event ${o.event}, the last one shared with the parent`,onClick:()=>{t.go(`goto ${o.event}`)},
children:["forked at ",T(o.time)]}),o.parent===null&&" (parent not found)",s&&`: ${s}`]}),u("span",{class:"folder",title:et(i),children:["saved in ",et(i)]})]}function Vr({
series:{lines:e,band:t},overlay:n,left:r}){let o=n.recordings.length>1?e.slice(-1):[...e];return u("div",{class:"chart-legend series",style:{left:q(r)},children:[
o.reverse().map(({color:i,label:s})=>u("span",{title:s,children:[u("i",{style:{background:i}})," ",s]})),t&&u("span",{children:[u("i",{class:"band",style:{background:t.
color}})," range of"," ",t.of]})]})}function qr({store:e,cursor:t,overlay:n,hidden:r,setHidden:o}){let{state:i}=e,{run:s,node:a,recording:l,recordings:c}=i,d=Wt(
i),m=p=>u("i",{style:{background:p}}),h=p=>o(r.includes(p)?r.filter(g=>g!==p):[...r,p]);return u("div",{class:"chart-legend",children:[n.recordings.length>1&&u(
"span",{children:[m(Bt(i,l))," ",ee(c,l)]}),d.map(p=>u("button",{type:"button",class:r.includes(p)?"off":"",title:`Show or hide ${c[p]?.file}`,onClick:()=>h(p),
children:[m(Bt(i,p))," ",ee(c,p),p===c[l]?.fork?.parent&&" (parent)"]})),Te(i,n)&&s.nodes.map((p,g)=>u("button",{type:"button","aria-current":g===a,onClick:()=>e.
set({node:g===a?null:g}),children:[m(ge(g))," ",p.name]})),u(Di,{store:e,cursor:t}),d[0]!==void 0&&u(Fi,{store:e,cursor:t,other:d[0]})]})}var Ii=22,zi=25;function Ur({lines:e,band:t}){return[...e.map(n=>n.values),t?.low??[],t?.high??[]].flat().filter(n=>n!==null)}function Vt({width:e,height:t},n,r,o,i){
let[s,a]=[i?28:16,t-22],l=Math.min(8,(a-s)/Ii),c=_r(n.length>0?n:[0],r,l),m=Math.max(5,...c.ticks.map(h=>h.label.length))*le+14;return{width:e,height:t,left:m,right:e-
24,top:s,bottom:a,end:o,scale:c}}function nt({left:e,right:t,end:n},r){return e+Math.min(Math.max(r,0),n)/n*(t-e)}function _n({top:e,bottom:t,scale:n},r){return t-
n.position(r)*(t-e)}function qt({frame:e,series:t={lines:[],band:null,nonFinite:[]},branches:n=[],title:r,svg:o=null,children:i}){let{width:s,height:a,left:l,right:c,
top:d,bottom:m,end:h,scale:p}=e,g=R(),f=w=>nt(e,w),b=w=>_n(e,w),v=(w,k)=>k.flatMap((S,P)=>S===null?[]:`${f(w[P]??0).toFixed(1)} ${b(S).toFixed(1)}`),y=({label:w,
color:k,emphasis:S,times:P,values:j})=>{let A=v(P,j);return u("g",{stroke:k,opacity:S==="faint"?.3:1,children:[u("title",{children:w}),u("path",{class:"line",d:A.
length>0?`M${A.join("L")}`:"","stroke-width":S==="strong"?1.6:1.2}),A.length<zi&&u("path",{d:A.map(G=>`M${G}h0`).join(""),"stroke-width":5})]})},{band:_}=t,x=(w,k)=>!n.
slice(0,k).some(S=>Math.abs(f(S)-f(w))<30);return u("svg",{ref:o,width:s,height:a,role:"img","font-family":g.font,"font-size":11,fill:g.muted,children:[u("title",
{children:r}),u("rect",{width:s,height:a,fill:g.background}),u("g",{class:"y-axis","text-anchor":"end",children:p.ticks.map(({value:w,label:k})=>[u("path",{d:`M${l}\
 ${b(w)}H${c}`,stroke:g.line}),u("text",{x:l-8,y:b(w)+4,children:k})])}),u("g",{class:"x-axis","text-anchor":"middle",children:Ht(0,h,c-l).map(({value:w,label:k})=>[
u("path",{d:`M${f(w)} ${m}v4`,stroke:g.faint}),u("text",{x:Math.min(f(w),s-k.length*le/2),y:m+17,children:k})])}),i,_&&v(_.times,_.high).length>0&&u("path",{d:`\
M${[...v(_.times,_.high),...v(_.times,_.low).reverse()].join("L")}Z`,fill:_.color,opacity:.2}),u("g",{fill:"none","stroke-linejoin":"round","stroke-linecap":"ro\
und",children:[t.lines.map(y),t.nonFinite.map(({time:w,color:k})=>u("path",{class:"non-finite",d:`M${f(w)} ${d-13}l5 9h-10z`,fill:k}))]}),n.map((w,k)=>u("g",{class:"\
branch",children:[u("path",{d:`M${f(w)} ${d-3}V${m}`,stroke:g.text,"stroke-dasharray":"4 3"}),x(w,k)&&u("text",{x:f(w),y:d-6,"text-anchor":"middle",fill:g.text,
children:"fork"})]}))]})}var Oi=4;function Hi({times:e,values:t},n){let r=null,o=Number.POSITIVE_INFINITY;return t.forEach((i,s)=>{let a=Math.abs((e[s]??0)-n);i!==null&&a<o&&([r,o]=[i,a])}),
r}function Ut({store:e,cursor:t,frame:n,lines:r}){let{time:o,window:i,hover:s}=L(e,"time","window","hover"),[a,l]=C(null),[c,d]=C(!1),{left:m,right:h,top:p,bottom:g,
end:f}=n,b=x=>nt(n,x)-m,v=x=>Math.min(Math.max(x.offsetX/(h-m),0),1)*f,y=(x,w)=>({left:q(b(Math.min(x,w))),width:q(Math.max(2,Math.abs(b(w)-b(x))))}),_=x=>{if(a===
null)return;let w=v(x);if(l(null),Math.abs(b(w)-b(a))>=Oi)return t.window([Math.min(w,a),Math.max(w,a)]);e.set({playing:!1}),t.scrub(w),t.show(w)};return u("div",
{class:"plot-area",style:{left:q(m),top:q(p),width:q(h-m),height:q(g-p)},onPointerDown:x=>{x.button===0&&(x.currentTarget.setPointerCapture(x.pointerId),l(v(x)))},
onPointerMove:x=>{d(!0),e.set({hover:v(x)})},onPointerUp:_,onPointerCancel:()=>l(null),onPointerLeave:()=>{d(!1),e.set({hover:null})},children:[(i[0]>0||i[1]<f)&&
u("div",{class:"window",style:y(...i)}),a!==null&&u("div",{class:"selection",style:y(a,s??a)}),s!==null&&u("div",{class:"hover",style:{left:q(b(s))}}),u("div",{
class:"playhead",style:{translate:q(b(o))}}),c&&s!==null&&a===null&&u("div",{class:"readout",style:s>f/2?{left:q(4)}:{right:q(4)},children:[u("span",{children:T(
s)}),u("span",{}),[...r].reverse().map(x=>[u("span",{children:[u("i",{style:{background:x.color}})," ",x.label]}),u("span",{class:"number",children:I(Hi(x,s))})])]})]})}var Gr=e=>e===Y?"protocol state\u2026":re(e);function Kr({store:e,cursor:t}){let n=L(e,"run","revision","recordings","metrics","node","expanded");Nt();let{run:r,
metrics:o,expanded:i}=n,[s,a]=C(!1),[l,c]=C([]),d=zr(n,l),m=Or(d,o.some(y=>y.startsWith(Y))),h=m[n.recording],g=(h instanceof Error?[]:h?.names??[]).map(y=>Y+y),
[f=Y]=g;$(()=>{if(f===Y||!o.includes(Y))return;let y=o.map(_=>_===Y?f:_);e.set({metrics:[...new Set(y)]})},[f,o]);let b=[...r.metrics,...g];g.length===0&&n.capabilities.
exact&&r.events>0&&b.push(Y);let v=b.filter(y=>!o.includes(y));return u(F,{children:[u("div",{class:"chart-toolbar",children:[u("select",{"aria-label":"Add a me\
tric",value:"",disabled:v.length===0,onChange:y=>e.set({metrics:[y.currentTarget.value,...o]}),children:[u("option",{value:"",hidden:!0,children:"Add a metric"}),
v.map(y=>u("option",{value:y,children:Gr(y)}))]}),u("span",{class:"space"}),u("button",{type:"button",class:"plain","aria-pressed":s,onClick:()=>a(!s),children:"\
smooth"}),u("button",{type:"button",class:"plain",title:"Give the charts the whole window (c)","aria-pressed":i,onClick:()=>e.set({expanded:!i}),children:"expan\
d"})]}),u(qr,{store:e,cursor:t,overlay:d,hidden:l,setHidden:c}),u("div",{class:"chart-list",children:o.map(y=>u(Wi,{store:e,cursor:t,overlay:d,metric:y,smooth:s,
offered:b,states:m},y))})]})}function ji(e){return e?e instanceof Error?e.message:e.names.length>0?"":"The protocol declares no state.":"Re-executing the run\u2026"}
function Wi({store:e,cursor:t,overlay:n,metric:r,smooth:o,offered:i,states:s}){let{state:a}=e,{run:l,recording:c,recordings:d,metrics:m}=a,h=ne(null),p=ne(null),
g=Lt(h),[f,b]=C(null),v=r.startsWith(Y),y=s[c],_=v&&!(y instanceof Error)&&y?.norms.includes(r.slice(Y.length)),x=n.revision+(v?JSON.stringify(s):""),w=Hr(a,{...n,
revision:x},r),k=jr(a,n,w,o),S=Ur(k),P=f??wr(S),j=!Te(a,n)||Oe(w[c]),A=Vt(g,S,P,n.end,j),G=S.length+k.nonFinite.length===0,W=w[c]?.non_finite[0],O=`${l.name}-${r}`,
ve=(...N)=>e.set({metrics:m.flatMap(ut=>ut===r?N:ut)}),lt=async N=>({name:n.recordings.length>1?ee(d,N):"",run:N===c?l:await M("run",{recording:N}),data:await M(
"curves",{recording:N,...xn(r,n)})}),an=()=>Promise.all(n.recordings.filter(N=>w[N]!==null).map(lt)).then(N=>wn(Wr(N),"text/csv",`${O}.csv`)).catch(t.onError),B=()=>p.
current&&wn(Br(p.current),"image/svg+xml",`${O}.svg`),K=(N,ut,ei)=>u("button",{type:"button",class:"plain",title:ut,onClick:ei,children:N});return u("section",{
class:"chart","aria-label":r,children:[u("div",{class:"chart-toolbar",children:[u("select",{"aria-label":"Metric",value:r,onChange:N=>ve(N.currentTarget.value),
children:[...new Set([...i,r])].filter(N=>N===r||!m.includes(N)).map(N=>u("option",{value:N,children:Gr(N)}))}),_&&u("span",{class:"muted",children:"norm"}),W&&
u("button",{type:"button",class:"link error",title:`Go to the first NaN or infinity, at ${T(W[0])}`,onClick:()=>{t.go(`goto ${W[2]}`)},children:"\u25B2 NaN or inf"}),
u("span",{class:"space"}),u("button",{type:"button",class:"plain",title:"Logarithmic y axis","aria-pressed":P,onClick:()=>b(!P),children:"log"}),K("CSV","Export\
 the data",an),K("SVG","Export the chart",B),K("\xD7","Remove the chart",()=>ve())]}),u("div",{class:"plot",ref:h,children:[!G&&j&&u(Vr,{series:k,overlay:n,left:A.
left}),G&&c in w&&u("p",{children:v&&ji(y)||"No data for this metric."}),!G&&g.width>0&&u(F,{children:[u(qt,{frame:A,series:k,svg:p,branches:Ir(d,n),title:`${re(
r)}, ${l.name}`}),u(Ut,{store:e,cursor:t,frame:A,lines:k.lines})]})]})]})}var Bi=200,rt={2:"late",3:"dropped out",4:"crashed"};function Yr({decided:e},t){return e===null||e>t}function Xr(e,t){let n=new z("cohort",(o,i)=>{let{recording:s}=i;
s===e.state.recording&&e.set({cohort:o})},t.onError),r=()=>{let{population:o,recording:i,time:s}=e.state;o&&n.request({recording:i,time:Math.floor(s),limit:Bi})};
e.subscribe(o=>{(o.has(e.state.playing?"moment":"time")||["run","revision","population","playing"].some(a=>o.has(a)))&&r()}),r()}var Vi={ns:1e-6,us:.001,ms:1,s:1e3,min:6e4,h:36e5};function Jr(e){let[,t,n=""]=/^(.*?) *([a-z]+)$/.exec(String(e))??[];return Number(t)*(Vi[n]??Number.NaN)}var Sn=e=>Number(
e.toPrecision(12));function kn(e,t,n,r,o){return n||t.trace?{name:`${o} ms latency ${r}`,setting:`${e}.latency=${o}ms
${e}.trace=""`}:{name:`${o} ms more latency ${r}`,setting:`${e}.latency=${Sn(Jr(t.latency)+o)}ms`}}function qi({run:e},{link:t={},edge:n=[]},r){let o=e.clock===
"real",i=o?[]:n,s=(g,f)=>[f("link",t),...i.filter(b=>g.some(v=>v in b)).map(b=>f(`edge.${b.from}-${b.to}`,{...t,...b}))].join(`
`),a=[{name:"20% more message loss",setting:s(["message_loss"],(g,{message_loss:f})=>{let b=Math.min(1,Sn(Number(f)+.2));return`${g}.message_loss=${b}`})},{name:kn(
"link",t,o,"on all links",20).name,setting:s(["latency","trace"],(g,f)=>kn(g,f,o,"",20).setting)}],l=e.edges.find(([g])=>g===r)?.slice(0,2);if(!l)return a;let[c,
d]=l.map(g=>e.nodes[g]?.id),m=i.find(g=>g.from===c&&g.to===d)??i.find(g=>g.from===d&&g.to===c&&g.bidirectional!==!1),[h,p]=[`edge.${c}-${d}`,`from node ${c} to ${d}`];
return[...a,kn(h,{...t,...m},o,p,50)]}function Ui({run:e},{compute:t={},node:n=[]},r){let o=e.nodes[r]?.id,i=c=>({name:`${D(e,r)} is four times slower`,setting:`\
node.${o}.slowdown=${Sn(4*c)}`});if(e.clock==="real")return[i(1)];let s=c=>Number(c?.slowdown??t.slowdown),[a]=n.filter(c=>s(c)>s()).sort((c,d)=>s(d)-s(c)),l=[i(
s(n.find(c=>c.id===o)))];if(a){let c=e.nodes.findIndex(d=>d.id===a.id);l.unshift({name:`${D(e,c)} is no longer slow`,setting:`node.${a.id}.slowdown=${s()}`})}return l}
var Gi={node:"-1",nodes:"[]",link:"[]",duration:'"0s"',rate:'""',attack:'"sign_flip"',scale:"1"};function Ki({run:e,time:t,moment:n},{fault:r=[]},o){let i=t/1e6,
s=m=>Jr(m.at??"0s")<=i,a=m=>m.rate||m.kind==="join"||m.kind==="partition"&&s(m);if(r.some(a)||n?.nodes[o]?.[0]===3)return[];let l=r.filter(m=>!s(m)||m.kind==="b\
yzantine").map(m=>Object.entries(m).filter(([h,p])=>JSON.stringify(p)!==Gi[h]).map(([h,p])=>`${h}=${JSON.stringify(p)}`).join(", ")),c=`node=${e.nodes[o]?.id}, \
at="${Math.ceil(i)+1}ms"`,d=[...l,c].map(m=>`{${m}}`);return[{name:`${D(e,o)} crashes`,setting:`fault=[${d.join(", ")}]`}]}function Qr(e,t){let n=e.node??0,r=e.
run.nodes[n]?.role,o=r==="server"||r==="site"?0:n,i=Number(t.optimizer?.lr);return[...Ui(e,t,o),...qi(e,t,n),...Ki(e,t,n),...i>0?[{name:"twice the learning rate",
setting:`optimizer.lr=${2*i}`}]:[]]}function Gt(e){let{capabilities:t,playing:n,moment:r,time:o}=e.state;t.fork&&e.set({forking:!0,playing:!1,following:!1,time:n?r?.time??0:o})}function Zr({store:e,
open:t}){let{forking:n}=L(e,"forking","event"),[r,o]=C(""),[i,s]=C(""),[a,l]=C(!1),[c,d]=C(null),{recording:m,event:h,time:p,run:g}=e.state;if($(()=>{d(null),s(
""),n&&M("scenario",{recording:m,event:h}).then(d).catch(v=>s(v.message))},[n]),!n)return null;let f=()=>e.set({forking:!1}),b=async()=>{let v=r.split(`
`).map(y=>y.trim()).filter(Boolean);l(!0),s("");try{let _=await M("fork",{recording:m,event:h,settings:v});f(),o(""),await t(_.recording,h)}catch(y){s(y.message)}
l(!1)};return u(he,{label:"Fork",close:f,children:[u("h2",{children:"Fork this run"}),u("p",{children:[h<g.first?"Repeat this run from its start":`Start a new r\
un from event ${h}, at ${T(p)},`," ","with these scenario overrides:"]}),u("textarea",{"aria-label":"Overrides, one per line",rows:4,autofocus:!0,spellcheck:!1,
placeholder:"link.message_loss=0.2",value:r,onInput:v=>o(v.currentTarget.value)}),u("p",{class:"presets",children:(c?Qr(e.state,c):[]).map(({name:v,setting:y})=>u(
"button",{type:"button",class:"link",title:y,onClick:()=>o(r?`${r}
${y}`:y),children:v}))}),i&&u("p",{class:"error",children:i}),u("button",{type:"button",class:"play",disabled:a||!r.trim(),onClick:()=>{b()},children:a?"Startin\
g\u2026":"Run"})," ",u("button",{type:"button",onClick:f,children:"Cancel"})]})}function Yi(e,t){let n=t.map((r,o)=>[r,e.nodes[o]]);return{...e,nodes:Object.assign([],Object.fromEntries(n))}}var Kt=class{constructor(t){this.store=t;this.#e=
new z("moment",(n,r)=>{let{playing:o,event:i,time:s}=this.store.state,a="time"in r,{nodes:l}=r;this.store.set({moment:l?Yi(n,l):n}),a&&(o||s===r.time)?this.store.
set({event:n.event??this.start}):!a&&i!==(n.event??this.start)&&this.refresh()},this.onError),t.subscribe(n=>{let{population:r,forking:o}=t.state;(n.has("colorM\
etric")||n.has("population")||n.has("node")&&r||n.has("forking")&&o)&&this.refresh()})}store;#e;#n=!1;#t=Promise.resolve();get start(){return this.store.state.run.
first-1}onError=t=>{this.store.set({error:t instanceof Error?t.message:String(t),playing:!1})};#i(t){let{recording:n,colorMetric:r,population:o,node:i}=this.store.
state,s=o?{nodes:i===null?[]:[i]}:{metric:r};this.#e.request({recording:n,...t,...s})}refresh(){let{event:t,run:n}=this.store.state;this.#i({event:t>=n.first?t:
-1})}scrub(t){let{run:n}=this.store.state,r=Math.round(Math.min(Math.max(t,0),n.end));this.store.set({time:r,following:!1}),this.#i({time:r})}follow(t){this.store.
set({time:t}),this.#i({time:Math.floor(t)})}async visit(t){await this.command(t<=this.start?"goto start":`goto ${t}`)}command(t){let n=this.#t.then(()=>this.#r(
t));return this.#t=n.then(()=>{},()=>{}),n}async#r(t){let{recording:n,event:r,run:o}=this.store.state;this.#n=!0;try{let i=await M("command",{recording:n,event:r,
line:t}),s=i.answer.event;return(i.position!==r||s?.sequence===r)&&this.#s(i,o),i}finally{this.#n=!1}}async go(t){if(!this.#n)try{let n=await this.command(t);n.
answer.note?this.store.set({error:n.answer.note}):this.store.set({error:""})}catch(n){this.onError(n)}}#s(t,n){let r=t.answer.event?.time??0;this.store.set({event:t.
position,time:r,playing:!1,following:!1}),this.show(t.position<n.first?0:r),this.refresh()}show(t){let[n,r]=this.store.state.window;if(t>=n&&t<=r)return;let o=r-
n;this.window([t-o/4,t+o*3/4])}window([t,n]){let{end:r}=this.store.state.run,o=r/50,i=Math.min(Math.max(n-t,1e3),r+2*o),s=Math.min(Math.max(t,-o),r+o-i);this.store.
set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(t,n=this.store.state.time){let[r,o]=this.store.state.window;this.window([n-(n-r)*t,n+(o-n)*t])}async why(t=this.
store.state.event){let{recording:n,run:r}=this.store.state;if(t===null||t<r.first)return this.store.set({chain:[]});try{let o=await M("command",{recording:n,event:t,
line:`why ${t} ${Yt}`}),i=o.answer.chain.map(s=>s.sequence);this.store.set({chain:i}),be.set(t,o.answer.chain)}catch(o){this.onError(o)}}},Yt=200,be=new Map;function eo({store:e,cursor:t,player:n}){let{recording:r,event:o,run:i,playing:s,chain:a,capabilities:l,pinned:c}=L(e,"recording","event","run","playing","chain",
"revision","pinned"),{result:d,error:m}=At(r,o,s||i.events===0?"":"where");if(i.events===0)return u("section",{children:u("p",{class:"muted",children:i.state===
2?`This recording contains only metrics (recording.level = "${i.level}").`:"No events yet. Events of a multi-process run appear when it finishes."})});if(s)return u(
Xi,{store:e,player:n});let h=d?.answer.event;if(o<i.first||d&&!h)return u("section",{children:[u("h2",{children:"Start"}),u("p",{class:"muted",children:["Press ",
u("kbd",{children:"space"})," to play or ",u("kbd",{children:"\u2192"})," to step to the first event. Press ",u("kbd",{children:"/"})," to search."]}),i.ended?.
text&&u("p",{class:"note outcome",children:i.ended.text})]});if(m)return u("p",{class:"error",children:m});if(!h)return null;let p=d?.answer.notes??[],g=a.at(-1)===
o,f=c?.recording===r&&c.event===o;return u("section",{"aria-live":"polite",children:[u("h2",{children:Ie(It(i,h))}),u("p",{class:"muted",children:["event ",h.sequence,
" of ",i.events," \xB7 ",T(h.time)]}),u(Ji,{event:h}),l.exact&&u(Qi,{recording:r,event:h}),p.map(b=>u("p",{class:"note",children:b.text})),u("button",{type:"but\
ton",class:g?"on":"","aria-pressed":g,onClick:()=>{t.why(g?null:o)},children:["Causes ",u("kbd",{children:"w"})]})," ",l.fork&&u("button",{type:"button",onClick:()=>Gt(
e),children:["Fork ",u("kbd",{children:"f"})]})," ",u("button",{type:"button","aria-pressed":f,title:"Pin this event as a baseline for comparisons (p)",onClick:()=>Cn(
e),children:"Pin"}),a.length>0&&u(Zi,{store:e,cursor:t})]})}function Cn(e){let{pinned:t,recording:n,event:r}=e.state,o=t?.recording===n&&t.event===r;e.set({pinned:o?
null:{recording:n,event:r}})}function Xi({store:e,player:t}){let{moment:n,run:r,time:o,population:i}=L(e,"moment","time"),a=(i?[]:r.nodes).map((d,m)=>t.activityAt(
m,o)[0]),l=Je.filter(d=>!i&&(d!==7||ie(r))),c=d=>a.filter(m=>m===d).length;return u("section",{children:[u("h2",{children:T(o,r.pace/10)}),u("p",{class:"muted",
children:["event ",n?.event??0," of ",r.events]}),u("dl",{children:l.map(d=>[u("dt",{children:V[d]}),u("dd",{children:c(d)})])})]})}function Ji({event:e}){let t=e.
source>=0&&e.source!==e.destination,n=[["latency",t&&e.sent!==null?T(e.time-e.sent):null],["compute time",!t&&e.kind==="gradient_ready"&&e.sent!==null?T(e.time-
e.sent):null],["size",t&&e.bytes>0?De(e.bytes):null],["staleness",e.staleness===null?null:String(e.staleness)],["loss",e.loss===null?null:I(e.loss)],["gradient \
norm",e.norm===null?null:I(e.norm)],["local step",String(e.node_step)]];return u("dl",{children:n.map(([r,o])=>o!==null&&[u("dt",{children:r}),u("dd",{children:o})])})}
function Qi({recording:e,event:t}){let[n,r]=C(!1),o=t.source>=0&&t.source!==t.destination,i=n&&o?"show message":"",{result:s,error:a}=At(e,t.sequence,i);if(!o)return null;
let l=s?.position===t.sequence,c=l?s.answer.fields:[],d=m=>m.description??(m.shape!=="[]"?`${m.shape}, norm ${I(m.norm)}`:Number.isInteger(m.mean)?m.mean:I(m.mean));
return u("details",{open:n,onToggle:m=>r(m.currentTarget.open),children:[u("summary",{children:"Fields"}),c.length===0&&u("p",{class:"muted",children:a||(l?"Non\
e.":"Re-executing\u2026")}),u("dl",{children:c.map(m=>[u("dt",{children:m.name}),u("dd",{children:d(m)})])})]})}function Zi({store:e,cursor:t}){let{chain:n,event:r}=e.
state,o=be.get(n.at(-1))??[],i=new Map;for(let s of[...o].reverse()){let l=`${s.source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.destination}`:s.destination}\
 ${re(s.kind)}`,c=i.get(l)??{latest:s,count:0};++c.count,i.set(l,c)}return u("ol",{class:"chain","aria-label":"causes, latest first",children:[[...i].map(([s,{latest:a,
count:l}])=>u("li",{children:u("button",{type:"button",class:"row","aria-current":a.sequence===r,onClick:()=>{t.go(`goto ${a.sequence}`)},children:[u("span",{class:"\
time",children:T(a.time)}),u("span",{children:[s,l>1&&u("span",{class:"muted",children:[" \xD7 ",l]})]})]})})),o.length===Yt&&u("li",{class:"muted",children:["a\
mong the latest ",Yt," causes"]})]})}var Pe=class{canvas=document.createElement("canvas");width=0;height=0;#e;constructor(t,n){t.append(this.canvas),this.#e=this.canvas.getContext("2d"),new ResizeObserver(
()=>{this.width=t.clientWidth,this.height=t.clientHeight,n()}).observe(t),Le(n)}clear(){let t=devicePixelRatio,n=Math.round(this.width*t),r=Math.round(this.height*
t);return(this.canvas.width!==n||this.canvas.height!==r)&&(this.canvas.width=n,this.canvas.height=r),this.#e.setTransform(t,0,0,t,0,0),this.#e.clearRect(0,0,this.
width,this.height),this.#e}};function es(e){let t=+this._x.call(null,e),n=+this._y.call(null,e);return no(this.cover(t,n),t,n,e)}function no(e,t,n,r){if(isNaN(t)||isNaN(n))return e;var o,i=e.
_root,s={data:r},a=e._x0,l=e._y0,c=e._x1,d=e._y1,m,h,p,g,f,b,v,y;if(!i)return e._root=s,e;for(;i.length;)if((f=t>=(m=(a+c)/2))?a=m:c=m,(b=n>=(h=(l+d)/2))?l=h:d=
h,o=i,!(i=i[v=b<<1|f]))return o[v]=s,e;if(p=+e._x.call(null,i.data),g=+e._y.call(null,i.data),t===p&&n===g)return s.next=i,o?o[v]=s:e._root=s,e;do o=o?o[v]=new Array(
4):e._root=new Array(4),(f=t>=(m=(a+c)/2))?a=m:c=m,(b=n>=(h=(l+d)/2))?l=h:d=h;while((v=b<<1|f)===(y=(g>=h)<<1|p>=m));return o[y]=i,o[v]=s,e}function ts(e){Array.
isArray(e)||(e=Array.from(e));let t=e.length,n=new Float64Array(t),r=new Float64Array(t),o=1/0,i=o,s=-o,a=s;for(let l=0,c,d,m;l<t;++l){if(isNaN(d=+this._x.call(
null,c=e[l]))||isNaN(m=+this._y.call(null,c))){n[l]=NaN;continue}n[l]=d,r[l]=m,d<o&&(o=d),d>s&&(s=d),m<i&&(i=m),m>a&&(a=m)}if(o>s||i>a)return this;this.cover(o,
i).cover(s,a);for(let l=0;l<t;++l)no(this,n[l],r[l],e[l]);return this}function ns(e,t){if(isNaN(e=+e)||isNaN(t=+t))return this;var n=this._x0,r=this._y0,o=this.
_x1,i=this._y1;if(isNaN(n))o=(n=Math.floor(e))+1,i=(r=Math.floor(t))+1;else{for(var s=o-n||1,a=this._root,l,c;n>e||e>=o||r>t||t>=i;)switch(c=(t<r)<<1|e<n,l=new Array(
4),l[c]=a,a=l,s*=2,c){case 0:o=n+s,i=r+s;break;case 1:n=o-s,i=r+s;break;case 2:o=n+s,r=i-s;break;case 3:n=o-s,r=i-s;break}this._root&&this._root.length&&(this._root=
a)}return this._x0=n,this._y0=r,this._x1=o,this._y1=i,this}function rs(){var e=[];return this.visit(function(t){if(!t.length)do e.push(t.data);while(t=t.next)}),
e}function os(e){return arguments.length?this.cover(+e[0][0],+e[0][1]).cover(+e[1][0],+e[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function J(e,t,n,r,o){this.node=e,this.x0=t,this.y0=n,this.x1=r,this.y1=o}function is(e,t,n){var r,o=this._x0,i=this._y0,s,a,l,c,d=this._x1,m=this._y1,h=[],p=this.
_root,g,f;for(p&&h.push(new J(p,o,i,d,m)),n==null?n=1/0:(o=e-n,i=t-n,d=e+n,m=t+n,n*=n);g=h.pop();)if(!(!(p=g.node)||(s=g.x0)>d||(a=g.y0)>m||(l=g.x1)<o||(c=g.y1)<
i))if(p.length){var b=(s+l)/2,v=(a+c)/2;h.push(new J(p[3],b,v,l,c),new J(p[2],s,v,b,c),new J(p[1],b,a,l,v),new J(p[0],s,a,b,v)),(f=(t>=v)<<1|e>=b)&&(g=h[h.length-
1],h[h.length-1]=h[h.length-1-f],h[h.length-1-f]=g)}else{var y=e-+this._x.call(null,p.data),_=t-+this._y.call(null,p.data),x=y*y+_*_;if(x<n){var w=Math.sqrt(n=x);
o=e-w,i=t-w,d=e+w,m=t+w,r=p.data}}return r}function ss(e){if(isNaN(d=+this._x.call(null,e))||isNaN(m=+this._y.call(null,e)))return this;var t,n=this._root,r,o,i,
s=this._x0,a=this._y0,l=this._x1,c=this._y1,d,m,h,p,g,f,b,v;if(!n)return this;if(n.length)for(;;){if((g=d>=(h=(s+l)/2))?s=h:l=h,(f=m>=(p=(a+c)/2))?a=p:c=p,t=n,!(n=
n[b=f<<1|g]))return this;if(!n.length)break;(t[b+1&3]||t[b+2&3]||t[b+3&3])&&(r=t,v=b)}for(;n.data!==e;)if(o=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,o?(i?o.next=i:delete o.next,this):t?(i?t[b]=i:delete t[b],(n=t[0]||t[1]||t[2]||t[3])&&n===(t[3]||t[2]||t[1]||t[0])&&!n.length&&(r?r[v]=n:this._root=n),this):
(this._root=i,this)}function as(e){for(var t=0,n=e.length;t<n;++t)this.remove(e[t]);return this}function ls(){return this._root}function us(){var e=0;return this.
visit(function(t){if(!t.length)do++e;while(t=t.next)}),e}function cs(e){var t=[],n,r=this._root,o,i,s,a,l;for(r&&t.push(new J(r,this._x0,this._y0,this._x1,this.
_y1));n=t.pop();)if(!e(r=n.node,i=n.x0,s=n.y0,a=n.x1,l=n.y1)&&r.length){var c=(i+a)/2,d=(s+l)/2;(o=r[3])&&t.push(new J(o,c,d,a,l)),(o=r[2])&&t.push(new J(o,i,d,
c,l)),(o=r[1])&&t.push(new J(o,c,s,a,d)),(o=r[0])&&t.push(new J(o,i,s,c,d))}return this}function ds(e){var t=[],n=[],r;for(this._root&&t.push(new J(this._root,this.
_x0,this._y0,this._x1,this._y1));r=t.pop();){var o=r.node;if(o.length){var i,s=r.x0,a=r.y0,l=r.x1,c=r.y1,d=(s+l)/2,m=(a+c)/2;(i=o[0])&&t.push(new J(i,s,a,d,m)),
(i=o[1])&&t.push(new J(i,d,a,l,m)),(i=o[2])&&t.push(new J(i,s,m,d,c)),(i=o[3])&&t.push(new J(i,d,m,l,c))}n.push(r)}for(;r=n.pop();)e(r.node,r.x0,r.y0,r.x1,r.y1);
return this}function ps(e){return e[0]}function ms(e){return arguments.length?(this._x=e,this):this._x}function fs(e){return e[1]}function hs(e){return arguments.
length?(this._y=e,this):this._y}function Mn(e,t,n){var r=new Tn(t??ps,n??fs,NaN,NaN,NaN,NaN);return e==null?r:r.addAll(e)}function Tn(e,t,n,r,o,i){this._x=e,this.
_y=t,this._x0=n,this._y0=r,this._x1=o,this._y1=i,this._root=void 0}function to(e){for(var t={data:e.data},n=t;e=e.next;)n=n.next={data:e.data};return t}var Q=Mn.
prototype=Tn.prototype;Q.copy=function(){var e=new Tn(this._x,this._y,this._x0,this._y0,this._x1,this._y1),t=this._root,n,r;if(!t)return e;if(!t.length)return e.
_root=to(t),e;for(n=[{source:t,target:e._root=new Array(4)}];t=n.pop();)for(var o=0;o<4;++o)(r=t.source[o])&&(r.length?n.push({source:r,target:t.target[o]=new Array(
4)}):t.target[o]=to(r));return e};Q.add=es;Q.addAll=ts;Q.cover=ns;Q.data=rs;Q.extent=os;Q.find=is;Q.remove=ss;Q.removeAll=as;Q.root=ls;Q.size=us;Q.visit=cs;Q.visitAfter=
ds;Q.x=ms;Q.y=hs;var gs={value:()=>{}};function Pn(){for(var e=0,t=arguments.length,n={},r;e<t;++e){if(!(r=arguments[e]+"")||r in n||/[\s.]/.test(r))throw new Error("illegal typ\
e: "+r);n[r]=[]}return new Xt(n)}function Xt(e){this._=e}function bs(e,t){return e.trim().split(/^|\s+/).map(function(n){var r="",o=n.indexOf(".");if(o>=0&&(r=n.
slice(o+1),n=n.slice(0,o)),n&&!t.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:r}})}Xt.prototype=Pn.prototype={constructor:Xt,on:function(e,t){
var n=this._,r=bs(e+"",n),o,i=-1,s=r.length;if(arguments.length<2){for(;++i<s;)if((o=(e=r[i]).type)&&(o=vs(n[o],e.name)))return o;return}if(t!=null&&typeof t!="\
function")throw new Error("invalid callback: "+t);for(;++i<s;)if(o=(e=r[i]).type)n[o]=ro(n[o],e.name,t);else if(t==null)for(o in n)n[o]=ro(n[o],e.name,null);return this},
copy:function(){var e={},t=this._;for(var n in t)e[n]=t[n].slice();return new Xt(e)},call:function(e,t){if((o=arguments.length-2)>0)for(var n=new Array(o),r=0,o,
i;r<o;++r)n[r]=arguments[r+2];if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(i=this._[e],r=0,o=i.length;r<o;++r)i[r].value.apply(t,n)},apply:function(e,t,n){
if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(var r=this._[e],o=0,i=r.length;o<i;++o)r[o].value.apply(t,n)}};function vs(e,t){for(var n=0,
r=e.length,o;n<r;++n)if((o=e[n]).name===t)return o.value}function ro(e,t,n){for(var r=0,o=e.length;r<o;++r)if(e[r].name===t){e[r]=gs,e=e.slice(0,r).concat(e.slice(
r+1));break}return n!=null&&e.push({name:t,value:n}),e}var He=0,it=0,ot=0,io=1e3,Jt,st,Qt=0,Ee=0,Zt=0,at=typeof performance=="object"&&performance.now?performance:Date,so=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(e){setTimeout(e,17)};function ao(){return Ee||(so(ys),Ee=at.now()+Zt)}function ys(){Ee=0}function En(){this._call=
this._time=this._next=null}En.prototype=Rn.prototype={constructor:En,restart:function(e,t,n){if(typeof e!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?ao():+n)+(t==null?0:+t),!this._next&&st!==this&&(st?st._next=this:Jt=this,st=this),this._call=e,this._time=n,$n()},stop:function(){this._call&&
(this._call=null,this._time=1/0,$n())}};function Rn(e,t,n){var r=new En;return r.restart(e,t,n),r}function xs(){ao(),++He;for(var e=Jt,t;e;)(t=Ee-e._time)>=0&&e.
_call.call(void 0,t),e=e._next;--He}function oo(){Ee=(Qt=at.now())+Zt,He=it=0;try{xs()}finally{He=0,_s(),Ee=0}}function ws(){var e=at.now(),t=e-Qt;t>io&&(Zt-=t,
Qt=e)}function _s(){for(var e,t=Jt,n,r=1/0;t;)t._call?(r>t._time&&(r=t._time),e=t,t=t._next):(n=t._next,t._next=null,t=e?e._next=n:Jt=n);st=e,$n(r)}function $n(e){
if(!He){it&&(it=clearTimeout(it));var t=e-Ee;t>24?(e<1/0&&(it=setTimeout(oo,Math.ceil(e-at.now()-Zt)+1)),ot&&(ot=clearInterval(ot))):(ot||(Qt=at.now(),ot=setInterval(
ws,io)),He=1,so(oo))}}function co(e,t){var n,r=1;e==null&&(e=0),t==null&&(t=0);function o(){var i,s=n.length,a,l=0,c=0;for(i=0;i<s;++i)a=n[i],l+=a.x,c+=a.y;for(l=(l/s-e)*r,c=(c/s-t)*
r,i=0;i<s;++i)a=n[i],a.x-=l,a.y-=c}return o.initialize=function(i){n=i},o.x=function(i){return arguments.length?(e=+i,o):e},o.y=function(i){return arguments.length?
(t=+i,o):t},o.strength=function(i){return arguments.length?(r=+i,o):r},o}function oe(e){return function(){return e}}function je(e){return(e()-.5)*1e-6}function ks(e){return e.index}function lo(e,t){var n=e.get(t);if(!n)throw new Error("node not found: "+t);return n}function po(e){var t=ks,n=m,r,o=oe(30),i,s,a,
l,c,d=1;e==null&&(e=[]);function m(b){return 1/Math.min(a[b.source.index],a[b.target.index])}function h(b){for(var v=0,y=e.length;v<d;++v)for(var _=0,x,w,k,S,P,
j,A;_<y;++_)x=e[_],w=x.source,k=x.target,S=k.x+k.vx-w.x-w.vx||je(c),P=k.y+k.vy-w.y-w.vy||je(c),j=Math.sqrt(S*S+P*P),j=(j-i[_])/j*b*r[_],S*=j,P*=j,k.vx-=S*(A=l[_]),
k.vy-=P*A,w.vx+=S*(A=1-A),w.vy+=P*A}function p(){if(s){var b,v=s.length,y=e.length,_=new Map(s.map((w,k)=>[t(w,k,s),w])),x;for(b=0,a=new Array(v);b<y;++b)x=e[b],
x.index=b,typeof x.source!="object"&&(x.source=lo(_,x.source)),typeof x.target!="object"&&(x.target=lo(_,x.target)),a[x.source.index]=(a[x.source.index]||0)+1,a[x.
target.index]=(a[x.target.index]||0)+1;for(b=0,l=new Array(y);b<y;++b)x=e[b],l[b]=a[x.source.index]/(a[x.source.index]+a[x.target.index]);r=new Array(y),g(),i=new Array(
y),f()}}function g(){if(s)for(var b=0,v=e.length;b<v;++b)r[b]=+n(e[b],b,e)}function f(){if(s)for(var b=0,v=e.length;b<v;++b)i[b]=+o(e[b],b,e)}return h.initialize=
function(b,v){s=b,c=v,p()},h.links=function(b){return arguments.length?(e=b,p(),h):e},h.id=function(b){return arguments.length?(t=b,h):t},h.iterations=function(b){
return arguments.length?(d=+b,h):d},h.strength=function(b){return arguments.length?(n=typeof b=="function"?b:oe(+b),g(),h):n},h.distance=function(b){return arguments.
length?(o=typeof b=="function"?b:oe(+b),f(),h):o},h}var Ss=1664525,Cs=1013904223,uo=4294967296;function Ms(){let e=1;return()=>(e=(Ss*e+Cs)%uo)/uo}function Ts(e){
return e.x}function Ps(e){return e.y}var Es=10,$s=Math.PI*(3-Math.sqrt(5));function mo(e){var t,n=1,r=.001,o=1-Math.pow(r,1/300),i=0,s=.6,a=new Map,l=Rn(m),c=Pn(
"tick","end"),d=Ms();e==null&&(e=[]);function m(){h(),c.call("tick",t),n<r&&(l.stop(),c.call("end",t))}function h(f){var b,v=e.length,y;f===void 0&&(f=1);for(var _=0;_<
f;++_)for(n+=(i-n)*o,a.forEach(function(x){x(n)}),b=0;b<v;++b)y=e[b],y.fx==null?y.x+=y.vx*=s:(y.x=y.fx,y.vx=0),y.fy==null?y.y+=y.vy*=s:(y.y=y.fy,y.vy=0);return t}
function p(){for(var f=0,b=e.length,v;f<b;++f){if(v=e[f],v.index=f,v.fx!=null&&(v.x=v.fx),v.fy!=null&&(v.y=v.fy),isNaN(v.x)||isNaN(v.y)){var y=Es*Math.sqrt(.5+f),
_=f*$s;v.x=y*Math.cos(_),v.y=y*Math.sin(_)}(isNaN(v.vx)||isNaN(v.vy))&&(v.vx=v.vy=0)}}function g(f){return f.initialize&&f.initialize(e,d),f}return p(),t={tick:h,
restart:function(){return l.restart(m),t},stop:function(){return l.stop(),t},nodes:function(f){return arguments.length?(e=f,p(),a.forEach(g),t):e},alpha:function(f){
return arguments.length?(n=+f,t):n},alphaMin:function(f){return arguments.length?(r=+f,t):r},alphaDecay:function(f){return arguments.length?(o=+f,t):+o},alphaTarget:function(f){
return arguments.length?(i=+f,t):i},velocityDecay:function(f){return arguments.length?(s=1-f,t):1-s},randomSource:function(f){return arguments.length?(d=f,a.forEach(
g),t):d},force:function(f,b){return arguments.length>1?(b==null?a.delete(f):a.set(f,g(b)),t):a.get(f)},find:function(f,b,v){var y=0,_=e.length,x,w,k,S,P;for(v==
null?v=1/0:v*=v,y=0;y<_;++y)S=e[y],x=f-S.x,w=b-S.y,k=x*x+w*w,k<v&&(P=S,v=k);return P},on:function(f,b){return arguments.length>1?(c.on(f,b),t):c.on(f)}}}function fo(){
var e,t,n,r,o=oe(-30),i,s=1,a=1/0,l=.81;function c(p){var g,f=e.length,b=Mn(e,Ts,Ps).visitAfter(m);for(r=p,g=0;g<f;++g)t=e[g],b.visit(h)}function d(){if(e){var p,
g=e.length,f;for(i=new Array(g),p=0;p<g;++p)f=e[p],i[f.index]=+o(f,p,e)}}function m(p){var g=0,f,b,v=0,y,_,x;if(p.length){for(y=_=x=0;x<4;++x)(f=p[x])&&(b=Math.
abs(f.value))&&(g+=f.value,v+=b,y+=b*f.x,_+=b*f.y);p.x=y/v,p.y=_/v}else{f=p,f.x=f.data.x,f.y=f.data.y;do g+=i[f.data.index];while(f=f.next)}p.value=g}function h(p,g,f,b){
if(!p.value)return!0;var v=p.x-t.x,y=p.y-t.y,_=b-g,x=v*v+y*y;if(_*_/l<x)return x<a&&(v===0&&(v=je(n),x+=v*v),y===0&&(y=je(n),x+=y*y),x<s&&(x=Math.sqrt(s*x)),t.vx+=
v*p.value*r/x,t.vy+=y*p.value*r/x),!0;if(p.length||x>=a)return;(p.data!==t||p.next)&&(v===0&&(v=je(n),x+=v*v),y===0&&(y=je(n),x+=y*y),x<s&&(x=Math.sqrt(s*x)));do
p.data!==t&&(_=i[p.data.index]*r/x,t.vx+=v*_,t.vy+=y*_);while(p=p.next)}return c.initialize=function(p,g){e=p,n=g,d()},c.strength=function(p){return arguments.length?
(o=typeof p=="function"?p:oe(+p),d(),c):o},c.distanceMin=function(p){return arguments.length?(s=p*p,c):Math.sqrt(s)},c.distanceMax=function(p){return arguments.
length?(a=p*p,c):Math.sqrt(a)},c.theta=function(p){return arguments.length?(l=p*p,c):Math.sqrt(l)},c}function ho(e){var t=oe(.1),n,r,o;typeof e!="function"&&(e=oe(e==null?0:+e));function i(a){for(var l=0,c=n.length,d;l<c;++l)d=n[l],d.vx+=(o[l]-d.x)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+e(n[a],a,n))?0:+t(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(t=typeof a=="function"?a:oe(+a),s(),i):t},i.x=function(a){return arguments.length?(e=typeof a=="function"?a:oe(+a),s(),i):e},
i}function go(e){var t=oe(.1),n,r,o;typeof e!="function"&&(e=oe(e==null?0:+e));function i(a){for(var l=0,c=n.length,d;l<c;++l)d=n[l],d.vy+=(o[l]-d.y)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+e(n[a],a,n))?0:+t(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(t=typeof a=="function"?a:oe(+a),s(),i):t},i.y=function(a){return arguments.length?(e=typeof a=="function"?a:oe(+a),s(),i):e},
i}function Nn(e){return Rs(Ls(e))}function Rs(e){let t=i=>{let s=i.reduce((l,c)=>Math.min(l,c),Number.POSITIVE_INFINITY),a=i.reduce((l,c)=>Math.max(l,c),Number.NEGATIVE_INFINITY);
return{middle:(s+a)/2,half:(a-s)/2}},n=t(e.map(i=>i.x)),r=t(e.map(i=>i.y)),o=Math.max(n.half,r.half)||1;return e.map(({x:i,y:s})=>({x:(i-n.middle)/o,y:(s-r.middle)/
o}))}function We(e,t,n=1){let r=2*Math.PI*e/t;return{x:n*Math.sin(r),y:-n*Math.cos(r)}}function Ns(e){let t=[];pe(e,"server").forEach((i,s,{length:a})=>{t[i]=We(
s,a,a>1?.4:0)}),pe(e,"site").forEach((i,s,{length:a})=>{t[i]=We(s+.5,a,.55)});let r=e.nodes.filter(i=>!ke(i)).length,o=0;for(let[i,s]of vt(e)){let a=o+(s.length-
1)/2;i>=0&&(t[i]=We(a,r,.55));for(let l of s)t[l]=We(o++,r)}return t}function Ls(e){let t=e.nodes.length;if(t===1)return[{x:0,y:0}];if(e.nodes.some(ke))return Ns(
e);let n=e.scenario.topology==="ring",r=e.edges.length>=t*(t-1);return n||r||t<6||e.edges.length===0?e.nodes.map((o,i)=>We(i,t)):As(e,e.nodes.map((o,i)=>We(i,t)))}
function As(e,t){let n=t.map(({x:i,y:s})=>({x:300*i,y:300*s})),r=e.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),o=Math.min(300,Math.max(60,Math.
round(6e4/n.length)));return mo(n).force("edges",po(r).distance(40)).force("repulsion",fo().strength(-120)).force("x",ho().strength(.04)).force("y",go().strength(
.04)).force("center",co()).stop().tick(o),n}var Ln=36,Fs=.16;function bo(e,t,n){if(!t||e.nodes.length<=Ln)return{points:Nn(e),groups:[],groupOf:[]};let r=e.nodes.some(ke)?Ds(e):Is(e),o=[];r.forEach((c,d)=>{
for(let m of c)o[m]=d});let i=new Map;for(let[c,d,...m]of e.edges){let[h,p]=[o[c],o[d]];h!==p&&i.set(`${h} ${p}`,[h,p,...m])}let s=Nn({...e,nodes:r.map(([c=0])=>e.
nodes[c]),edges:[...i.values()]}),a=r.map((c,d)=>({...s[d],members:c,open:d===n||c.length===1})),l=[];for(let{members:c,open:d,x:m,y:h}of a)c.forEach((p,g)=>{let f=2*
Math.PI*g/c.length,b=d&&c.length>1?Fs:0,v=1-2*b;l[p]={x:v*m+b*Math.sin(f),y:v*h-b*Math.cos(f)}});return{points:l,groups:a,groupOf:o}}function Ds(e){let t=Math.ceil(
e.nodes.length/Ln),n=e.nodes.flatMap((r,o)=>ke(r)?[[o]]:[]);for(let r of vt(e).values())for(let o=0;o<r.length;o+=t)n.push(r.slice(o,o+t));return n}function Is(e){
let t=e.nodes.length,n=Math.ceil(t/Ln),r=e.nodes.map(()=>[]);for(let[s,a]of e.edges)r[s]?.push(a);let o=new Array(t).fill(-1),i=[];for(let s=0;s<t;++s){if(o[s]!==
-1)continue;let a=[s];o[s]=i.length;for(let d=0;d<a.length&&a.length<n;++d)for(let m of r[a[d]]??[])o[m]===-1&&a.length<n&&(o[m]=i.length,a.push(m));let l=r[s]?.
find(d=>o[d]!==-1&&o[d]!==i.length),c=l===void 0?void 0:i[o[l]];if(c&&a.length<n/3){for(let d of a)o[d]=o[l];c.push(...a)}else i.push(a)}return i}function vo(e){
if(e.length>400)return 1;let t=2;return e.forEach((n,r)=>{for(let o of e.slice(r+1))t=Math.min(t,Math.hypot(n.x-o.x,n.y-o.y))}),t}var yo=7,Dn=16,Fn=14,zs=12;function xo(e,{x:t,y:n},r,o,i,s){let a=R(),l=Math.min(14,Math.max(9,Math.round(r*.75)));e.textAlign="center",e.textBaseline="middle",
e.font=`${r<10?400:600} ${l}px ${a.font}`;let c=2*r-2;s&&(e.strokeStyle=a.background,e.lineWidth=3,e.lineJoin="round",e.strokeText(o,t,n+.5,c)),e.fillStyle=i,e.
fillText(o,t,n+.5,c)}function In(e,{x:t,y:n},r,o){let i=R();e.textAlign="center",e.textBaseline="middle",e.font=`11px ${i.font}`;let s=e.measureText(r).width+4;
e.fillStyle=i.background,e.fillRect(t-s/2,n-Fn/2,s,Fn),e.fillStyle=o,e.fillText(r,t,n)}function An([e,t],n,r){let[o,i]=[(t.x-e.x)/2,(t.y-e.y)/2],[s,a]=[e.x+o-n.
x,e.y+i-n.y];return Math.abs(s)<=r.x+Math.abs(o)&&Math.abs(a)<=r.y+Math.abs(i)&&Math.abs(o*a-i*s)<=r.x*Math.abs(i)+r.y*Math.abs(o)}function wo(e,t,n,r,o){let i={
x:o*le/2,y:Fn/2},s=m=>({x:i.x+m,y:i.y+m}),a=[],l=(m,h)=>Math.min(m.x,r.width-m.x)>=i.x&&Math.min(m.y,r.height-m.y)>=i.y&&!n.some(p=>An(p,m,s(zs)))&&!e.some(p=>p!==
h&&An([p,p],m,s(t+4)))&&!a.some(p=>An([p,p],m,{x:2*i.x,y:2*i.y})),c=s(t+6),d=[[0,c.y],[0,-c.y],[c.x,0],[-c.x,0],[c.x,c.y],[-c.x,c.y],[c.x,-c.y],[-c.x,-c.y],[0,c.
y+28]];return e.map(m=>{let h=d.map(([p,g])=>({x:m.x+p,y:m.y+g})).find(p=>l(p,m));return h&&a.push(h),h??null})}function en(e,{x:t,y:n},r){e.beginPath(),e.arc(t,n,r,0,2*Math.PI)}function zn(e,t,n,r){let o=R();e.strokeStyle=r?o.accent:o.faint,e.lineWidth=2,en(e,t,n+4),e.stroke()}
function _o(e,t,n,[r,,o],i){let s=R(),{x:a,y:l}=t,c=s.text;if(e.fillStyle=s.background,en(e,t,n),e.fill(),i!==void 0)i!==null&&(e.fillStyle=Qe(i),e.fill(),c=i>.55?
"#111":"#fff");else if(r===7)e.fillStyle=X(r),e.fill(),c=s.faint;else if(r===1&&(e.globalAlpha=.25,e.fillStyle=X(r),e.fill(),e.globalAlpha=1,o>=0)){let d=-Math.
PI/2;e.beginPath(),e.moveTo(a,l),e.arc(a,l,n,d,d+2*Math.PI*Math.min(o,1)),e.fill()}return e.strokeStyle=X(r),e.lineWidth=n>8?2.5:1.5,en(e,t,n),(i===void 0||n>8)&&
e.stroke(),r===3&&(e.beginPath(),e.moveTo(a-n*.7,l-n*.7),e.lineTo(a+n*.7,l+n*.7),e.stroke()),c}function ko(e,t,n,r,o){let i=R(),{x:s,y:a}=t;e.fillStyle=o==null?
i.background:Qe(o),en(e,t,n),e.fill();let l=-Math.PI/2;e.lineWidth=Math.max(3,n*.3);for(let c of Je){let d=r.filter(m=>m===c).length/r.length;d!==0&&(e.strokeStyle=
X(c),e.beginPath(),e.arc(s,a,n,l,l+2*Math.PI*d),e.stroke(),l+=2*Math.PI*d)}n<8||(e.font=`600 ${Math.min(11,n)}px ${i.font}`,e.textAlign="center",e.textBaseline=
"middle",e.fillStyle=o!=null&&o<=.55?"#fff":i.text,o!=null&&o>.55&&(e.fillStyle="#111"),e.fillText(String(r.length),s,a+.5))}var Os=450,Hs=200,tn=class{constructor(t,n,r,o){this.store=n;this.player=o;this.#e=new Pe(t,()=>this.#k());let i=this.#d=n.redraw(["run","event","time","moment",
"node","chain","colorMetric"],()=>this.#M());this.#n=new Pe(t,()=>this.#M()),this.#n.canvas.classList.add("front"),this.#b=new z("traffic",({events:s})=>{this.#f=
s,i()},r.onError),n.subscribe(s=>{s.has("grouped")&&(this.#i=null),["run","grouped","edges","population"].some(m=>s.has(m))&&this.#h();let{playing:l,event:c,following:d}=n.
state;l||!["event","playing","time","run","population"].some(m=>s.has(m))||(s.has("event")&&(this.#v={event:c,at:br.matches||d?0:performance.now()}),this.#x())}),
Le(()=>this.#k()),this.#h(),this.#x(),this.#S()}store;player;#e;#n;#t={points:[],groups:[],groupOf:[]};#i=null;#r=0;#s=0;#a=[];#c=[];#f=[];#b;#v={event:-1,at:0};#l=null;#u=null;#o=[
0,0];#d;#S(){let{canvas:t}=this.#n;t.addEventListener("pointermove",n=>{this.#l=this.#_(n),t.style.cursor=this.#l===null?"":"pointer",this.#d()}),t.addEventListener(
"pointerleave",()=>{this.#l=null,this.#d()}),t.addEventListener("click",n=>{let r=this.#_(n),o=r===null?void 0:this.#p(r);if(o&&!o.open)this.#i=this.#t.groups.indexOf(
o),this.#h();else{let{node:i}=this.store.state;this.store.set({node:r===i?null:r})}})}#x(){let{recording:t,time:n,population:r}=this.store.state;if(r)return;let o=Math.
floor(n);this.#b.request({recording:t,from:o,to:o+1,limit:2e3})}#p(t){return this.#t.groups[this.#t.groupOf[t]??-1]}#h(){let{run:t,grouped:n,edges:r,population:o}=this.
store.state;if(o)return;this.#t=bo(t,n,this.#i);let i=l=>{let c=this.#p(l);return c&&!c.open?c.members[0]:l},s=new Map;for(let[l,c,,d,m]of t.edges){let h=[i(l),
i(c)].sort((g,f)=>g-f);if(h[0]===h[1])continue;let p=s.get(h.join(" "))??0;s.set(h.join(" "),r==="bytes"?p+d:Math.max(p,m))}let a=1;for(let l of s.values())a=Math.
max(a,l);this.#a=[...s].map(([l,c])=>{let[d=0,m=0]=l.split(" ").map(Number),{points:h}=this.#t,p=.75+(r==="bytes"?1.5:3.5)*Math.sqrt(c/a);return{a:h[d],b:h[m],width:p}}),
this.#k(),this.#d()}get#w(){return this.#r+(this.#r<Dn?16:26)}#g(t){let{width:n,height:r}=this.#e,o=Math.max(1,Math.min(n,r)/2-this.#w),i=Math.min(Math.max(1,(n/
2-this.#w)/o),1.5);return{x:n/2+t.x*o*i,y:r/2+t.y*o}}#C({x:t,y:n},r){let{width:o,height:i}=this.#e,s=Math.atan2(i/2-n,o/2-t);return{x:t+r*Math.cos(s),y:n+r*Math.
sin(s)}}#m(t){return this.#g(this.#t.points[t]??{x:0,y:0})}#y(t){let n=this.#p(t);return n&&(!n.open||n.members.length===1)?this.#s:this.#r}#P(){let{width:t,height:n}=this.#e,
{groups:r,points:o}=this.#t,i=Math.min(t,n)/2-26,s=l=>{let c=Math.sqrt(t*n/Math.max(l.length,1)),d=Math.min(24,c*.13,i*vo(l)*.4);return Math.max(2.5,d)},a=r[this.#i??
-1]?.members;this.#r=s(a?.map(l=>o[l])??o),this.#s=s(r)}#E(){let{groups:t,points:n}=this.#t,[,r]=se(this.store.state.run.nodes.map(o=>o.events));this.#c=this.#r<
Dn||t.length>0?[]:wo(n.map(o=>this.#g(o)),this.#r,this.#a.map(({a:o,b:i})=>[this.#g(o),this.#g(i)]),this.#e,`step ${r}`.length)}#_(t){let n=null,r=Number.POSITIVE_INFINITY;
return this.#t.points.forEach((o,i)=>{let{x:s,y:a}=this.#m(i),l=Math.hypot(t.offsetX-s,t.offsetY-a);l<r&&l<Math.max(this.#y(i),8)+3&&([n,r]=[i,l])}),n}#k(){if(this.
store.state.population)return;this.#P(),this.#E();let t=this.#e.clear(),n=this.#a.length>Hs;t.strokeStyle=R().edge,t.globalAlpha=n?Math.min(1,800/this.#a.length):
1;for(let{a:r,b:o,width:i}of this.#a)t.lineWidth=n?.75:i,t.beginPath(),this.#T(t,[this.#g(r),this.#g(o)]),t.stroke();t.globalAlpha=1}#M(){if(this.store.state.population)
return;let{run:t,time:n,moment:r,node:o,event:i,playing:s}=this.store.state,a=r?.nodes.findIndex(m=>m[4]===i)??-1;this.#u=s||a<0?null:a;let l=this.#n.clear();this.#A(
l),this.#t.groups.length===0&&this.#F(l,n),this.#D(l,t);let c=this.#I(l,n);this.#o=se(r?.values??[]);for(let m of this.#t.groups)m.open||this.#z(l,m,n);let d=[this.#u,
o,this.#l];t.nodes.forEach((m,h)=>{d.includes(h)||this.#L(l,h,n)});for(let m of new Set(d))m!==null&&this.#L(l,m,n);c&&this.#d()}#$(t,n){let r=this.#m(t),o=this.#m(
n),i=Math.hypot(o.x-r.x,o.y-r.y)||1,s=Math.min(4,this.#r/4),[a,l]=[(o.x-r.x)/i,(o.y-r.y)/i],[c,d]=[this.#y(t)+1,this.#y(n)+1];return[{x:r.x+a*c-l*s,y:r.y+l*c+a*
s},{x:o.x-a*d-l*s,y:o.y-l*d+a*s}]}#T(t,[n,r]){t.moveTo(n.x,n.y),t.lineTo(r.x,r.y)}#A(t){let{node:n,run:r}=this.store.state;if(n!==null){t.strokeStyle=R().faint,
t.lineWidth=2,t.beginPath();for(let[o,i]of r.edges)(o===n||i===n)&&this.#T(t,[this.#m(o),this.#m(i)]);t.stroke()}}#F(t,n){t.strokeStyle=X(2),t.fillStyle=X(2),t.
lineWidth=2,this.store.state.run.nodes.forEach((r,o)=>{let[i,s]=this.player.activityAt(o,n);if(i!==2||s<0)return;let[a,l]=this.#$(o,s);t.setLineDash([2,5]),t.beginPath(),
this.#T(t,[a,l]),t.stroke(),t.setLineDash([]);let c=Math.atan2(l.y-a.y,l.x-a.x),d=Math.min(8,this.#r*.6);t.beginPath(),t.moveTo(l.x,l.y);for(let m of[-.5,.5])t.
lineTo(l.x-d*Math.cos(c+m),l.y-d*Math.sin(c+m));t.fill()})}#D(t,n){let r=this.store.state.chain.at(-1),o=r===void 0?[]:be.get(r)??[],i=new Map(n.nodes.map((s,a)=>[
s.id,a]));t.strokeStyle=R().accent,o.slice(-60).forEach((s,a,l)=>{let c=i.get(s.source),d=i.get(s.destination);c===void 0||d===void 0||c===d||(t.globalAlpha=.15+
.85*((a+1)/l.length)**3,t.lineWidth=3,t.beginPath(),this.#T(t,this.#$(c,d)),t.stroke())}),t.globalAlpha=1}#I(t,n){let{playing:r,event:o}=this.store.state,i=Math.
min(6,Math.max(1.2,this.#r*.3));if(r){let a=this.player.messagesAt(n);for(let[,l,c,d,m,h]of a){let p=(n-m)/(h-m);p>0&&p<1&&this.#R(t,l,c,d,p,i)}return!1}let s=1-
(performance.now()-this.#v.at)/Os;for(let[a,l,c,d,m,h,p]of this.#f)c<0||(a===o&&this.#v.event===o&&s>0?this.#R(t,l,c,d,1-s**2,i*1.3):a>o&&(p??0)<=o&&this.#R(t,l,
c,d,Math.min(.9,Math.max(.1,h>m?(n-m)/(h-m):.5)),i));return s>0}#R(t,n,r,o,i,s){let[a,l]=this.#$(r,o),c=a.x+(l.x-a.x)*i,d=a.y+(l.y-a.y)*i,{kinds:m,background:h}=R();
t.fillStyle=m[Me(this.store.state.run,n)]??"",t.strokeStyle=h,t.lineWidth=1,t.beginPath(),t.arc(c,d,s,0,2*Math.PI),t.fill(),t.stroke()}#N(t){let{colorMetric:n,moment:r}=this.
store.state;if(!n)return;let o=t.map(l=>r?.values?.[l]).filter(l=>l!=null);if(o.length===0)return null;let[i,s]=this.#o,a=o.reduce((l,c)=>l+c,0)/o.length;return s>
i?(a-i)/(s-i):.5}#z(t,n,r){let{node:o}=this.store.state,i=this.#g(n),s=this.#s;for(let l of[this.#l,o])l!==null&&n.members.includes(l)&&zn(t,i,s+2,l===o);let a=n.
members.map(l=>this.player.activityAt(l,r)[0]);ko(t,i,s,a,this.#N(n.members))}#L(t,n,r){let o=this.#p(n);if(o&&!o.open)return;let{moment:i,node:s,run:a}=this.store.
state,l=this.#m(n),c=this.#y(n),d=n===s||n===this.#l;d&&zn(t,l,c,n===s);let m=this.player.activityAt(n,r),h=this.#N([n]),p=_o(t,l,c,m,h),g=String(a.nodes[n]?.id??
n),f=h===void 0&&m[2]>=0,b=R();c>=yo?xo(t,l,c,g,p,f):(d||n===this.#u)&&In(t,this.#C(l,c+16),g,b.text);let v=this.#c[n],y=i?.nodes[n]?.[2];v&&y!==void 0&&a.events>
0&&In(t,v,`step ${y}`,b.muted)}};var js=[["space","play or pause"],["\u2192  \u2190","next or previous event"],["shift \u2192  \u2190","next or previous round"],["home  end","go to the start or\
 end"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","select a node"],["w","show the causal chain"],["f","fork the\
 run at this event"],["b","show the time breakdown"],["c","expand the charts"],["p","pin this event for comparison"],["m","bookmark this event"],["l","follow a \
live run"],["g","toggle node grouping"],["a","toggle messages in the timeline"],["/","enter a debugger command"],["esc","clear the selection"],["t","toggle dark\
 mode"]];function So({store:e,tour:t}){let{help:n}=L(e,"help");if(!n)return null;let r=()=>e.set({help:!1});return u(he,{label:"Help",close:r,children:[u("h2",{
children:"Using the viewer"}),u("p",{children:"Circles are nodes; they fill while they compute a gradient. Dots on edges are messages in flight. A dotted arrow \
points from a blocked node to the node whose work it is waiting for. A node that waits only for the network or a timer has another color and no arrow. The chart\
s plot metrics over the whole run; the timeline shows the highlighted range, with one lane per node."}),u("p",{children:"A federated run with many clients shows\
 their counts by state instead of the graph, and has lanes only for the clients of the current round."}),u("p",{children:"Drag on a chart to select a range. On \
the timeline, drag to seek and scroll to zoom."}),u("dl",{class:"keys",children:js.map(([o,i])=>[u("dt",{children:u("kbd",{children:o})}),u("dd",{children:i})])}),
u("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})," ",e.state.capabilities.tour&&u("button",{type:"button",onClick:t,children:"Take the tour"}),
" ",u("a",{class:"muted",href:"/licenses.txt",children:"Licenses"})]})}function Co(){let e=document.getElementById("prompt");e.value="mark ",e.focus()}function Ws({store:e,cursor:t,revision:n}){let{recording:r}=L(e,"recording"),[o,
i]=C([]);return $(()=>{M("command",{recording:r,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(t.onError)},[r,n]),o.length===0?null:u("p",{class:"marks",
children:o.map(s=>u("button",{type:"button",title:`event ${s.event}`,onClick:()=>{t.go(`goto ${s.mark}`)},children:s.mark}))})}async function Bs(e,t){let n={recording:e,
event:0,line:t},{position:r,answer:o}=await M("command",n);return o.found?r:null}async function Vs(e,t,n){let{recordings:r,recording:o}=e.state,[i,s]=n.split(/\s+/),
a=c=>`${c+1}: ${ee(r,c)}`;if(i==="fork")return"Press f, or click Fork, to fork the run here.";if(i==="compare"){if(r.length===1)throw new Error("There is no oth\
er branch.");return e.set({expanded:!0}),"The charts overlay all branches. Press c to shrink them again."}if(i!=="branch")return null;if(s===void 0)return r.map(
(c,d)=>`${d===o?"*":" "} ${a(d)}`).join(`
`);let l=Number(s)-1;if(!r[l])throw new Error(`branch: expected a number from 1 to ${r.length}`);return await t(l),`branch ${a(l)}, at ${T(e.state.time)}`}var qs=4;
function Mo({store:e,cursor:t,switchTo:n}){let[r,o]=C(0),[i,s]=C({text:"",isError:!1}),[a,l]=C([]),[c,d]=C(null),m=ne([]),h=ne(0),p=ne(null);$(()=>e.subscribe(v=>{
v.has("recording")&&(s({text:"",isError:!1}),d(null))}),[]);let g=async()=>{let v=p.current?.value.trim()??"";if(d(null),!v)return s({text:"",isError:!1});m.current.
push(v),h.current=0,l([]),s({text:"\u2026",isError:!1});try{let y=await Vs(e,n,v);if(y!==null)return s({text:y,isError:!1});let{recording:_,event:x}=e.state,w=await t.
command(v);if(s({text:w?.text??"",isError:!1}),e.set({commands:e.state.commands+1}),v.startsWith("mark")&&o(r+1),/^until\s/.test(v)&&x>t.start){let k=await Bs(_,
v);k!==null&&k<w.position&&d(k)}}catch(y){s({text:y.message,isError:!0})}},f=async v=>{let{recording:y}=e.state,_=v.value,{words:x}=await M("words",{recording:y,
line:_}),w=_.slice(0,Math.max(_.lastIndexOf(" "),_.lastIndexOf("	"))+1),k=x[0]??"";for(let S of x)for(;!S.startsWith(k);)k=k.slice(0,-1);w.length+k.length>_.length&&
(v.value=w+k+(x.length===1?" ":"")),l(x.length>1?x:[])};return u("section",{class:"prompt",children:[u(Ws,{store:e,cursor:t,revision:r}),u("label",{children:[u(
"span",{"aria-hidden":"true",children:"\u203A"}),u("input",{ref:p,id:"prompt","aria-label":"Debugger command",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"\
off",onFocus:()=>e.set({playing:!1,following:!1}),onKeyDown:v=>{let y=v.currentTarget;if(v.stopPropagation(),v.key==="Enter")g();else if(v.key==="Tab"&&y.value&&
!v.shiftKey)f(y).catch(t.onError);else{if(v.key==="Escape")return y.blur();if(v.key==="ArrowUp"||v.key==="ArrowDown"){let _=m.current;h.current=Math.min(_.length,
Math.max(0,h.current+(v.key==="ArrowUp"?1:-1))),y.value=_[_.length-h.current]??""}else return}v.preventDefault()}}),u("kbd",{children:"/"})]}),a.length>0&&u("p",
{class:"completions",children:a.slice(0,60).join("  ")}),i.text&&u("pre",{class:i.isError?"error":i.text.trim().split(`
`).length>qs?"long":"",role:"status",tabIndex:-1,children:i.text}),c!==null&&u("p",{class:"earlier-match muted",children:["The run's first match is earlier:"," ",
u("button",{type:"button",class:"link",onClick:()=>{t.go(`goto ${c}`)},children:["event ",c]})]})]})}function To(e,t,n,r){let o=s=>{let{node:a}=e.state,l=yt(e.state),c=a===null?Math.min(s,0):l.indexOf(a)+s;e.set({node:l.at(c%l.length)??null})},i={" ":()=>n.toggle(),
ArrowRight:s=>{t.go(s?"step round":"step")},ArrowLeft:s=>{t.go(s?"back round":"back")},Home:()=>{t.go("goto start")},End:()=>{t.go("goto end")},",":()=>tt(e,-1),
".":()=>tt(e,1),"+":()=>t.zoom(.5),"=":()=>t.zoom(.5),"-":()=>t.zoom(2),0:()=>t.window([0,e.state.run.end]),ArrowDown:()=>o(1),ArrowUp:()=>o(-1),w:()=>{t.why()},
f:()=>Gt(e),b:()=>e.set({breakdown:!e.state.breakdown}),c:()=>e.set({expanded:!e.state.expanded}),p:()=>Cn(e),m:()=>Co(),l:()=>kt(e),g:()=>e.set({grouped:!e.state.
grouped}),a:()=>e.set({arrows:!e.state.arrows}),t:()=>Rt(),"/":()=>{let s=document.querySelector("#prompt");s?.focus(),s?.select()},"?":()=>e.set({help:!e.state.
help}),Escape:()=>{if(e.state.help||e.state.breakdown){e.set({help:!1,breakdown:!1});return}e.set({node:null,chain:[],error:""}),e.state.tour!==null&&r()}};addEventListener(
"keydown",s=>{let a=s.target;if(s.ctrlKey||s.metaKey||s.altKey||a.closest("input, select, textarea"))return;if(e.state.forking){s.key==="Escape"&&e.set({forking:!1});
return}if(s.key===" "&&a.closest("button"))return;let l=i[s.key];l&&(s.preventDefault(),l(s.shiftKey))})}function On(e,t,n,r){let o=n==="width",{style:i}=document.body,s=()=>t.getBoundingClientRect()[n],a=d=>i.setProperty(r,`${d}px`),l=d=>o?d.clientX:d.clientY;e.tabIndex=
0,e.title="Drag to resize",e.setAttribute("role","separator"),e.setAttribute("aria-orientation",o?"vertical":"horizontal");let c=0;e.addEventListener("pointerdo\
wn",d=>{d.preventDefault(),e.setPointerCapture(d.pointerId),c=l(d)+s()}),e.addEventListener("pointermove",d=>{e.hasPointerCapture(d.pointerId)&&a(c-l(d))}),e.addEventListener(
"dblclick",()=>i.removeProperty(r)),e.addEventListener("keydown",d=>{let m=o?["ArrowLeft","ArrowRight"]:["ArrowUp","ArrowDown"];m.includes(d.key)&&(d.stopPropagation(),
a(s()+(d.key===m[0]?32:-32)))})}var Us=["recording","event","node","from","to"];function Po(){let e=new URLSearchParams(location.hash.slice(1)),t={};for(let n of Us){let r=Number.parseInt(e.get(
n)??"",10);Number.isSafeInteger(r)&&(t[n]=r)}return t.metrics=e.getAll("metric"),t.colorMetric=e.get("colorMetric")??"",t}function Gs({recording:e,event:t,node:n,
metrics:r,colorMetric:o,window:i}){let s=new URLSearchParams;e>0&&s.set("recording",String(e)),s.set("event",String(t)),n!==null&&s.set("node",String(n));for(let a of r)
s.append("metric",a);return o&&s.set("colorMetric",o),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function Eo(e){let t;e.subscribe(()=>{clearTimeout(
t),t=setTimeout(()=>{e.state.playing||history.replaceState(null,"",Gs(e.state))},250)})}function nn({store:e,cursor:t,response:n,error:r}){if(!r&&(!n||n.exact))return null;let{recording:o,capabilities:i}=e.state,s=()=>{M("command",{recording:o,event:0,
line:"exact on"}).then(()=>e.set({commands:e.state.commands+1})).catch(t.onError)};return u("p",{class:"muted",children:[r?`${r}. `:`Showing the snapshot at eve\
nt ${n?.event}. `,i.exact&&u("button",{type:"button",class:"link",onClick:s,children:"Re-execute for the exact state"})]})}function Be({values:e,width:t,height:n,label:r,scale:o=1,signed:i=!1}){let s=ne(null);return $(()=>{let a=s.current?.getContext("2d");if(!a)return;let l=a.createImageData(
t,n),c=t*n,d=e.reduce((m,h)=>Math.max(m,Math.abs(h??0)),1e-30);for(let m=0;m<c;++m){let h=i?Ks(Qe(.5+.5*(e[m]??0)/d)):[0,1,2].map(p=>e[e.length>=3*c?m+p*c:m]??0);
l.data.set([...h,255],4*m)}a.putImageData(l,0,0)},[e,t,n]),u("canvas",{ref:s,class:"pixels",role:"img","aria-label":r,title:r,width:t,height:n,style:{width:q(t*
o),height:q(n*o)}})}function Ks(e){return(e.match(/\d+/g)??[]).map(Number)}var Ys=64,Ve={width:11,height:56};function Xs({layer:e}){let t=Math.max(...e.histogram,1),n=e.histogram.length*Ve.width;return u("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${Ve.height}`,role:"img","aria-label":`Histogram of ${e.name}`,children:e.histogram.map((r,o)=>{let i=r===0?0:1+(Ve.height-1)*(r/t);return u("rect",{x:o*
Ve.width,y:Ve.height-i,width:Ve.width-1,height:i,children:u("title",{children:r})})})})}function Js({layer:e}){let{values:t,shape:n}=e;if(!t)return null;let[r=1,
o=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let a=i*s,l=Math.min(Ys,r*o);return u("div",{class:"maps",children:Array.from({length:l},(c,d)=>u(Be,{values:t.slice(d*a,
(d+1)*a),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${d%o} to ${Math.floor(d/o)}`,signed:!0}))})}return n.length!==2||r*o<16?
null:u(Be,{values:t,width:o,height:r,scale:Math.min(8,300/o),label:`${e.name}: one row per output`,signed:!0})}function $o({layer:e}){return u("div",{class:"lay\
er",children:[u("p",{class:"muted",children:[e.name," \xB7 ",e.shape.join(" \xD7 "),e.no_numbers>0&&` \xB7 ${e.no_numbers} non-finite values`]}),u(Xs,{layer:e}),
u("p",{class:"ends muted",children:[u("span",{children:I(e.min)}),u("span",{children:I(e.max)})]}),u(Js,{layer:e})]})}var Qs=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["state","protocol state"],["buffers","buffers"]];async function Zs(e,t,n,r){let[
o,i]=r.split(" ");if(o==="mean")return{of:"mean"};if(o==="node")return{to:{...Ro(e,n),node:Number(i)}};if(o==="pinned"&&e.pinned)return{to:{...e.pinned,node:t}};
if(o==="run"){let s=Number(i),a=await M("moment",{recording:s,time:Math.floor(e.time)});return{to:{recording:s,event:a.event??0,node:t}}}return{}}var Ro=({recording:e},t)=>({
recording:e,event:t});function ea({store:e,cursor:t,id:n}){let{result:r}=Ze(e,`when ${n}`),o=r?.answer.event;return o?u("p",{class:"muted",children:["Last updat\
ed when ",It(e.state.run,o),","," ",u("button",{type:"button",class:"link",onClick:()=>{t.go(`goto ${o.sequence}`)},children:["event ",o.sequence]})]}):null}function No({
store:e,cursor:t,node:n}){let{run:r,recordings:o,recording:i,pinned:s}=e.state,[a,l]=C("weights"),[c,d]=C(""),[m,h]=C("");$(()=>d(""),[i]);let{response:p,error:g}=Ae(
e,`${n} ${a} ${c} ${m}`,async(w,k)=>M("layers",{...Ro(w,k),node:n,kind:a,layer:m,...await Zs(w,n,k,c)})),f=w=>e.set({metrics:[...new Set([Y+w,...e.state.metrics])]}),
b=p?.layers??[],v=b.find(w=>w.name===m),y=w=>c?w.distance:w.shape.length===0?w.max:w.norm,_=Math.max(...b.map(w=>y(w)??0),1e-30),x=r.nodes[n]?.id??n;return u(F,
{children:[u("div",{class:"choice",children:[u("select",{"aria-label":"State",value:a,onChange:w=>{l(w.currentTarget.value),c==="mean"&&d("")},children:Qs.map(([
w,k])=>u("option",{value:w,children:k}))}),u("select",{"aria-label":"Compared with",value:c,onChange:w=>d(w.currentTarget.value),children:[u("option",{value:"",
children:"norm"}),a==="weights"&&r.metrics.includes("mean_distance")&&u("option",{value:"mean",children:"distance to the mean"}),s&&u("option",{value:"pinned",children:"\
distance to the pinned event"}),o.map((w,k)=>k!==i&&u("option",{value:`run ${k}`,children:["distance to ",ee(o,k)]})),r.nodes.slice(0,500).map((w,k)=>k!==n&&u("\
option",{value:`node ${k}`,children:["distance to ",w.name]}))]})]}),u(nn,{store:e,cursor:t,response:p,error:g}),a==="state"&&p&&b.length===0&&u("p",{class:"mut\
ed",children:"This node has no protocol state."}),b.length>0&&u("table",{children:u("tbody",{children:b.map(w=>u("tr",{"aria-current":w.name===m,children:[u("td",
{children:u("button",{type:"button",class:"link",onClick:()=>h(w.name===m?"":w.name),children:w.name})}),u("td",{class:"number",children:I(y(w))}),u("td",{class:"\
bars",children:u("meter",{min:0,max:_,value:y(w)??0,"aria-label":w.name})}),a==="state"&&u("td",{children:u("button",{type:"button",class:"link","aria-label":`P\
lot ${w.name} over time`,onClick:()=>f(w.name),children:"plot"})})]}))})}),v&&u($o,{layer:v}),a==="weights"&&u(ea,{store:e,cursor:t,id:x})]})}function Lo(e){return String(e).replace(" ","\u2423").replace(`
`,"\u21B5").replace("	","\u21E5")}function Ao({store:e,cursor:t,node:n}){let{response:r,error:o}=Ae(e,String(n),({recording:c},d)=>M("predictions",{recording:c,
event:d,node:n})),i=u(nn,{store:e,cursor:t,response:r,error:o});if(o)return i;if(!r)return u("p",{class:"muted",children:"Loading the data\u2026"});let[s=1,a=1]=r.
shape.slice(-2),l=r.samples.filter(c=>c.classes?.[0]?.[0]===c.target).length;return u(F,{children:[i,u("p",{class:"muted",children:[r.samples[0]?.classes&&`${l}\
 of ${r.samples.length} test samples classified correctly. `,"These predictions use the node's own parameters, or the joined model if the task has parts. The te\
st metrics may score another model, such as that of the last complete round."]}),u("ul",{class:"samples",children:r.samples.map(({pixels:c,context:d,target:m,classes:h,
output:p})=>u("li",{class:h&&h[0]?.[0]!==m?"wrong":"",children:[c&&u(Be,{values:c,width:a,height:s,scale:Math.max(1,56/a),label:`True class: ${m}`}),d&&u("samp",
{children:[d,u("mark",{children:Lo(m)})]}),h?h.map(([g,f])=>u("span",{"aria-current":g===m,children:[Lo(g)," ",u("meter",{min:0,max:1,value:f})]})):`${I(p)} (ta\
rget ${I(Number(m))})`]}))}),r.maps&&u(F,{children:[u("p",{class:"muted",children:["Activations of ",r.maps.layer," for the first sample:"]}),u("div",{class:"ma\
ps",children:r.maps.maps.map((c,d)=>u(Be,{values:c,width:r.maps?.width??1,height:r.maps?.height??1,scale:Math.max(1,44/(r.maps?.width??1)),label:`Channel ${d}`}))})]})]})}var ta=["Parameters","Predictions","Inbox","Links","Options"];function Fo({store:e,cursor:t,player:n}){let{node:r,run:o,playing:i,capabilities:s}=L(e,"node","ru\
n","moment","playing"),[a,l]=C("Parameters"),c=ta.filter(p=>p==="Predictions"?o.has_model&&s.predict:o.has_model||p!=="Parameters"),d=c.includes(a)?a:c[0];if(r===
null)return null;let m=o.nodes[r];if(!m)return null;let h=xt(e.state,r);return u("section",{children:[u("div",{class:"title",children:[u("h2",{children:Ie(m.name)}),
u("button",{type:"button",class:"plain","aria-label":"Close",onClick:()=>e.set({node:null}),children:"\xD7"})]}),u(na,{store:e,player:n,node:r}),h&&u("p",{class:"\
muted",children:["Computes ",h.toFixed(1)," times as long as the median ",m.role,"."]}),u("div",{role:"tablist",class:"tabs",children:c.map(p=>u("button",{type:"\
button",role:"tab","aria-selected":p===d,onClick:()=>l(p),children:p}))}),u("div",{class:i?"outdated":"",children:[d==="Parameters"&&u(No,{store:e,cursor:t,node:r}),
d==="Predictions"&&u(Ao,{store:e,cursor:t,node:r}),d==="Inbox"&&u(ra,{store:e,id:m.id}),d==="Links"&&u(oa,{store:e,node:r}),d==="Options"&&u(ia,{store:e,id:m.id})]})]})}
function na({store:e,player:t,node:n}){let{run:r,moment:o,time:i}=L(e,"moment","time","playing"),[s,a]=t.activityAt(n,i),[,,l=0,c=0]=o?.nodes[n]??[];return u("p",
{class:"muted",children:[Dt(r,n,s,a)," \xB7 step ",l," \xB7"," ",c," inbound"]})}function ra({store:e,id:t}){let{result:n,error:r}=Ze(e,`show ${t} inbox`),o=n?.
answer.inbox??[];return r?u("p",{class:"muted",children:r}):n&&o.length===0?u("p",{class:"muted",children:"No pending messages."}):u("table",{children:u("tbody",
{children:o.slice(0,50).map(i=>u("tr",{children:[u("td",{children:re(i.kind)}),u("td",{children:i.source>=0&&i.source!==i.destination?`from ${i.source}`:"local"}),
u("td",{class:"number",children:["at ",T(i.time)]})]}))})})}function oa({store:e,node:t}){let{run:n}=e.state,{response:r,error:o}=Ae(e,String(t),({recording:s,event:a})=>M(
"links",{recording:s,event:a,node:t}));if(o)return u("p",{class:"muted",children:o});let i=[...r?.edges??[]].sort((s,a)=>Math.sign(a[2])-Math.sign(s[2]));return u(
"table",{children:[u("thead",{children:u("tr",{children:[u("th",{children:"edge"}),u("th",{class:"number",children:"messages"}),u("th",{class:"number",children:"\
sent"}),u("th",{class:"number",children:"mean latency"})]})}),u("tbody",{children:i.slice(0,200).map(([s,a,l,c,d])=>u("tr",{children:[u("td",{children:u("button",
{type:"button",class:"link",onClick:()=>e.set({node:s===t?a:s}),children:s===t?`to ${n.nodes[a]?.id}`:`from ${n.nodes[s]?.id}`})}),u("td",{class:"number",children:l}),
u("td",{class:"number",children:De(c)}),u("td",{class:"number",children:l>0?T(d):"\u2013"})]}))})]})}function ia({store:e,id:t}){let{result:n,error:r}=Ze(e,`sho\
w ${t} options`);return u("pre",{children:n?.text??r})}var Do=4,Io=.5,sa=3,aa=1500,la=6;function ua({spans:e,shades:t,causes:n},r){let o=new Map,i=(c,d,m)=>{let h=`${c} ${d}`;o.set(h,(o.get(h)??0)+m)};for(let[c,d,m,
h]of e??[])i(m,m===2?h:-1,d-c);[...t??""].forEach((c,d)=>{if(c==="-")return i(0,-1,1);if(c==="!")return i(3,-1,1);if(c==="_")return i(7,-1,1);let m=(c.charCodeAt(
0)-65)/25;i(1,-1,m),i(Number(n?.[d]),-1,1-m)});let[s]=[...o].sort((c,d)=>d[1]-c[1]),[a=0,l=-1]=s?.[0].split(" ").map(Number)??[];return[r,r,a,l]}function ca(e,t,n){
let r=[],o=new Set(n?.messages.map(([a])=>a)),i=new Map,s=[...e].sort((a,l)=>a[4]-l[4]);for(let[a,l,c,d,m,h,p]of s){if(c<0)continue;let g=`${c} ${d} ${l}`,f=x=>x>
m,b=[...i.get(g)?.real.filter(f)??[],h],v=i.get(g)?.drawn.filter(f)??[];if(i.set(g,{real:b,drawn:v}),!(n&&m<n.to?o.has(a):v.length<b.length))continue;let _=Math.
max(h,m+t);v.push(_),r.push([a,l,c,d,m,_,p])}return r}var rn=class{constructor(t,n){this.store=t;this.cursor=n;this.#i=new z("traffic",r=>this.#o({traffic:r}),n.
onError),this.#r=new z("lanes",r=>this.#o({lanes:r}),n.onError),t.subscribe(r=>{(r.has("run")||r.has("speed")||r.has("population"))&&this.#b(),r.has("playing")&&
t.state.playing&&this.#v()})}store;cursor;#e=[];#n=Number.NEGATIVE_INFINITY;#t={};#i;#r;#s=0;#a=0;toggle(){let{playing:t,time:n,run:r}=this.store.state;!t&&n>=r.
end&&this.cursor.scrub(0),this.store.set({playing:!t,following:!1,error:""})}messagesAt(t){return this.#f(t)?.messages??[]}activityAt(t,n){let{playing:r,moment:o}=this.
store.state,i=r?this.#c(t,n):void 0;if(i){let[a,l,c,d]=i;return[c,d,l>a?(n-a)/(l-a):-1]}let s=o?.nodes[t];return s?[s[0],s[1],-1]:[0,-1,-1]}#c(t,n){let r=this.#f(
n)?.spans.get(t);if(!r)return;let o=0,i=r.length;for(;o<i;){let s=o+i>>1;r[s][1]>n?i=s:o=s+1}return r[o]}#f(t){return this.#e.find(n=>t>=n.from&&t<n.to)}#b(){this.#e=
[],this.#t={},this.#n=Number.NEGATIVE_INFINITY}#v(){this.#b(),this.#s=performance.now(),requestAnimationFrame(this.#l)}#l=t=>{let{playing:n,speed:r,run:o,window:i,
population:s}=this.store.state;if(!n)return;let a=Math.min((t-this.#s)/1e3,.1);this.#s=t;let l=this.store.state.time;s||this.#u(l);let c=!s&&this.#e.length===0?
l:Math.min(l+a*r,o.end);t-this.#a>120||c===o.end?(this.#a=t,this.cursor.follow(c)):this.store.set({time:c});let d=Math.max(i[1]-i[0],r*sa);c>i[1]-(i[1]-i[0])/5&&
i[1]<o.end&&this.cursor.window([c-d/5,c+d*4/5]),c>=o.end?this.store.set({playing:!1,following:o.state===1}):requestAnimationFrame(this.#l)};#u(t){let{recording:n,
speed:r}=this.store.state,o=this.#e.at(-1),i=o?o.to:Math.floor(t);if(this.#n===i||o&&o.to-t>r*Do/2)return;this.#n=i;let s=i+Math.max(2,Math.ceil(r*Do)),a=i-Math.
ceil(r*Io);this.#i.request({recording:n,from:a,to:s,limit:aa}),this.#r.request({recording:n,from:i,to:s,columns:600})}#o(t){this.#t={...this.#t,...t};let{traffic:n,
lanes:r}=this.#t;if(!n||!r||r.from!==this.#n||n.to!==r.to)return;let o=new Map,{speed:i,run:s}=this.store.state,a=i>la*Ue(s);for(let l of r.lanes)a?o.set(l.node,
[ua(l,r.to)]):l.spans&&o.set(l.node,l.spans);this.#e=[...this.#e.slice(-1),{from:r.from,to:r.to,messages:ca(n.events,i*Io,this.#e.at(-1)),spans:o}],this.#t={}}};function zo(e,t){let n=r=>Math.min(r??t,t);return[["downloading",e.sent,n(e.received)],["training",n(e.received),n(e.trained)],["uploading",n(e.trained),n(e.end)]]}
function Oo(e,t){let n=new Set(t.map(i=>i.node)),r=({node:i,spans:s=[],shades:a=""})=>({node:i,spans:s.filter(([,,l])=>l===7||l===3),shades:a.replace(/[^_!]/g,"\
 ")}),o=e.lanes.map(i=>n.has(i.node)?r(i):i);return{...e,lanes:o}}function Ho(e,t,n,r){let o=R(),i=Math.max(6,t.laneHeight-4);e.font=`11px ${o.font}`,e.textAlign=
"left",e.textBaseline="middle";for(let s of n){if(!t.visible.includes(s.node))continue;let a=t.y(s.node),l=0;for(let[m,h,p]of zo(s,r)){if(p<=h)continue;let g=Math.
max(t.x(p)-t.x(h),1);e.fillStyle=Ne(m),e.fillRect(t.x(h),a-i/2,g,i),l=t.x(p)}let c=rt[s.outcome];if(!c||s.decided===null)continue;let d=t.x(s.decided);e.fillStyle=
on(s.outcome),e.fillRect(d-1.5,a-i/2-1,3,i+2),e.fillStyle=o.text,e.fillText(c,Math.max(d,l)+6,a+.5)}}function on(e){return X(e===2?2:3)}function jo(e,t,n){let r=zo(
e,n).find(([,a,l])=>t>=a&&t<l);if(!r)return"";let[o,i,s]=r;return`${o} for round ${e.round}, ${T(s-i)}`}var da=500,pa=72,ma=6,fa={offline:"Offline according to the availability trace, or crashed",available:"Online, and without work",downloading:"Receiving a reques\
t",training:"Working on a request",uploading:"Sending its result"},Bo=["late","dropped","crashed"];function Vo({store:e,cursor:t}){let{population:n,cohort:r,run:o,
recording:i,revision:s}=L(e,"population","cohort","run","revision");Nt();let[a,l]=C(null),c=Ce(()=>new z("population",l,t.onError),[]);return $(()=>l(null),[i]),
$(()=>{n&&c.request({recording:i,from:0,to:Math.max(1,o.end),columns:da})},[n,o,s]),!n||!r?null:u(F,{children:[u("dl",{class:"counts",children:Re.map((d,m)=>u("\
div",{title:fa[d],children:[u("dt",{children:[u("i",{style:{background:Ne(d)}})," ",d]}),u("dd",{children:fe(r.counts[m]??0)})]}))}),u(Wo,{store:e,cursor:t,history:a,
title:"All clients",states:["uploading","training","downloading","available","offline"]}),u(Wo,{store:e,cursor:t,history:a,title:"At work",states:["uploading","\
training","downloading"],marksFailures:!0}),u(ha,{store:e,cursor:t,cohort:r})]})}function Wo({store:e,cursor:t,history:n,title:r,states:o,marksFailures:i=!1}){let s=ne(
null),a=Lt(s),l=Ce(()=>{if(!n||a.width===0)return null;let{times:c,counts:d}=n,m=c.map(()=>0),h=o.map(x=>{let w=d.map(k=>k[Re.indexOf(x)]??0);return m=m.map((k,S)=>k+
(w[S]??0)),{label:x,color:Ne(x),values:w,tops:m}}),p=Math.max(1,...m),g=[0,p].map(x=>({value:x,label:fe(x)})),f={...Vt(a,[p],!1,c.at(-1)??1,!0),left:pa,scale:{ticks:g,
position:x=>x/p}},b=x=>nt(f,c[x]??0).toFixed(1),v=h.map(x=>({...x,times:c,emphasis:"normal"})),y=x=>`M${f.left} ${f.bottom}${x.map((w,k)=>`L${b(k)} ${_n(f,w).toFixed(
1)}`).join("")}V${f.bottom}Z`,_=x=>n[x].map((w,k)=>w>0?`M${b(k)} ${f.top-(x==="late"?5:10)}v4`:"");return u(F,{children:[u(qt,{frame:f,title:r,children:[h.reverse().
map(({label:x,color:w,tops:k})=>u("path",{class:x,d:y(k),fill:w})),i&&Bo.map(x=>u("path",{class:x,d:_(x).join(""),stroke:on(_e[x])}))]}),u(Ut,{store:e,cursor:t,
frame:f,lines:v})]})},[n,a,Ne("offline")]);return u("div",{class:"plot",ref:s,children:[u("h3",{children:r}),l]})}function ha({store:e,cursor:t,cohort:n}){let{run:r}=e.
state,{time:o,round:i,awaited:s,overdue:a,turns:l,notes:c}=n,d=n.size-a,m=(f,b,v=o)=>u("button",{type:"button",class:"link",onClick:()=>{e.set({node:f,playing:!1}),
v!==o&&(t.scrub(v),t.show(v))},children:b}),h=l.filter(f=>Yr(f,o)).slice(0,ma),p=r.nodes.at(-1)?.role==="site",g=Bo.filter(f=>f!=="crashed"||n[f]>0);return u("s\
ection",{class:"round",children:[u("p",{class:"awaited",children:[u("b",{children:["Round ",i,"."]})," ",p?"The sites wait":"The server waits"," ","for ",s>0?fe(
s):"none"," of ",fe(d)," ",d===1?"client":"clients"," in the round",h.length>0?":":".",h.map(({node:f},b)=>[" ",u("span",{class:"named",children:[m(f,r.nodes[f]?.
id??f),b+1<s?",":"."]})]),s>h.length&&" \u2026",a>0&&` ${fe(a)} late ${a===1?"client is":"clients are"} still at work.`]}),u("p",{class:"totals",children:[u("b",
{children:"So far"}),g.map(f=>u("span",{children:[u("i",{style:{background:on(_e[f])}})," ",fe(n[f])," ",rt[_e[f]]]}))]}),u("ol",{class:"failures","aria-label":"\
Late clients and dropouts, latest first",children:n.failures.map(({node:f,outcome:b,round:v,decided:y})=>u("li",{children:[m(f,D(r,f),(y??o)-1),u("span",{children:rt[b]}),
u("span",{class:"muted",children:["round ",v,", ",T(y??o)]})]}))}),c.map(f=>u("p",{class:"muted",children:[Ie(f),"."]}))]})}var U=124,ue=28,$e=18,ga=400,ba=26;function qo(e,t,n){let r=R(),{run:o,window:i}=n,[s,a]=i;e.font=`11px ${r.font}`,e.textBaseline="middle",e.textAlign="center";
let l=Ht(s,a,t.width-U);for(let{value:c,label:d}of l){if(c>o.end)continue;let m=t.x(c);e.strokeStyle=r.line,e.lineWidth=1,e.beginPath(),e.moveTo(m,$e+2),e.lineTo(
m,t.height),e.stroke();let h=d.length*le/2;m-h<U||m+h>t.width||(e.fillStyle=r.muted,e.fillText(d,m,$e/2+1))}}function Uo(e,t,n){let r=R(),{node:o,run:i}=n;e.textAlign=
"right",e.textBaseline="middle";for(let s of t.visible){e.font=`${s===o?600:400} 12px ${r.font}`,e.fillStyle=s===o?r.accent:r.muted;let a=D(i,s)+(xt(n,s)?" (slo\
w)":"");e.fillText(a,U-10,t.y(s),U-12)}}function Go(e,t,{lanes:n},r){if(t.laneHeight<ba)return;let o=R();e.font=`10px ${o.font}`,e.fillStyle=o.muted,e.textAlign=
"center",e.textBaseline="bottom";for(let{node:i,spans:s}of n)for(let[a,l,c,d]of s??[]){if(d<0)continue;let m=c===2?`waits for ${D(r,d)}`:V[c],h=Math.max(t.x(a),
U),p=Math.min(t.x(l),t.width);e.measureText(m).width+8<p-h&&e.fillText(m,(h+p)/2,t.y(i)-4)}}function Ko(e,t,n){let r=Math.max(6,t.laneHeight-6),{from:o,to:i,lanes:s}=n;
for(let{node:a,spans:l,shades:c,causes:d}of s){let m=t.y(a)-r/2;for(let[p,g,f]of l??[]){let b=t.x(p);e.fillStyle=X(f);let v=f!==1&&f!==3&&f!==7,y=Math.max(t.x(g)-
b-(f===1?1:0),.75);e.fillRect(b,v?m+r*.35:m,y,v?r*.3:r)}if(!c)continue;let h=(i-o)/c.length;for(let p=0;p<c.length;++p){let g=c[p],f=t.x(o+p*h),b=t.x(o+(p+1)*h)-
f+.5;if(g===" ")continue;if(g==="-"){e.fillStyle=X(0),e.fillRect(f,m+r*.35,b,r*.3);continue}let v={"!":3,_:7}[g];if(e.fillStyle=X(v??Number(d?.[p])),e.fillRect(
f,m,b,r),v)continue;let y=(g.charCodeAt(0)-65)/25;e.fillStyle=X(1),e.fillRect(f,m+r*(1-y),b,r*y)}}}function Yo(e,t,n,r){let{whole:o,messages:i,events:s}=n,{arrows:a,
node:l,run:c,population:d}=r,{kinds:m,text:h}=R(),p=a&&i<=ga;for(let[,g,f,b,v,y]of s){if(d&&l!==f&&l!==b)continue;let _=t.x(y);p&&f>=0&&(e.globalAlpha=l===null||
l===f||l===b?.55:.12,e.strokeStyle=m[Me(c,g)]??"",e.lineWidth=1,e.beginPath(),e.moveTo(t.x(v),t.y(f)),e.lineTo(_,t.y(b)),e.stroke()),o&&(e.globalAlpha=.8,e.fillStyle=
f>=0?m[Me(c,g)]??"":h,e.beginPath(),e.arc(_,t.y(b),f>=0?2.5:1.5,0,2*Math.PI),e.fill())}e.globalAlpha=1}function Xo(e,t,n){let{chain:r,run:o}=n,i=r.at(-1);if(i===
void 0)return;let s=new Map(o.nodes.map((d,m)=>[d.id,m])),a=d=>[t.x(d.time),t.y(s.get(d.destination)??0)],{accent:l,background:c}=R();e.strokeStyle=l,e.lineWidth=
2.5,e.lineJoin="round",e.beginPath();for(let d of be.get(i)??[])e.lineTo(...a(d));e.stroke(),e.lineWidth=1;for(let d of(be.get(i)??[]).slice(-60))e.beginPath(),
e.arc(...a(d),4,0,2*Math.PI),e.fillStyle=l,e.fill(),e.strokeStyle=c,e.stroke()}var va=13,ya=32,xa=4e3,wa=6,sn=class{constructor(t,n,r,o){this.container=t;this.tip=n;this.store=r;this.cursor=o;this.#a=document.createElement("div"),this.#a.className=
"spacer";let i=r.redraw(["run","revision","event","time","window","node","chain","hover","arrows","cohort","population"],()=>this.#C());this.#e=new Pe(t,()=>{this.#x(),
this.#b(),this.#C()}),t.append(this.#a),this.#i=new z("lanes",s=>{this.#n=s,i()},o.onError),this.#r=new z("traffic",s=>{this.#t=s,i()},o.onError),r.subscribe(s=>{
let l=(["run","revision","population","cohort"].some(c=>s.has(c))||s.has("node")&&r.state.population)&&this.#v();s.has("run")&&(this.#n=null,this.#t=null,this.container.
scrollTop=0),(l||s.has("window")||s.has("run")||s.has("revision"))&&this.#x(),s.has("node")&&this.#b()}),t.addEventListener("scroll",()=>this.#x()),this.#v(),this.#P()}container;tip;store;cursor;#e;#n=null;#t=null;#i;#r;#s=null;#a;#c=[];#f=new Map;#b(){
let{node:t}=this.store.state;if(t===null)return;let n=(this.#f.get(t)??0)*this.#o,r=this.#e.height-ue-this.#o;(n<this.container.scrollTop||n>this.container.scrollTop+
r)&&(this.container.scrollTop=n-r/2)}#v(){let t=yt(this.store.state);return t.join()===this.#c.join()?!1:(this.#c=t,this.#f=new Map(t.map((n,r)=>[n,r])),this.container.
style.setProperty("--lanes",String(this.#u)),!0)}get#l(){let{population:t,cohort:n}=this.store.state;return t?n?.turns??[]:[]}get#u(){return this.#c.length}get#o(){
let t=(this.#e.height-ue-2)/Math.max(this.#u,1);return Math.min(ya,Math.max(va,t))}get#d(){return Math.floor(this.container.scrollTop/this.#o)}get#S(){let t=Math.
ceil(this.#e.height/this.#o)+1;return this.#c.slice(this.#d,this.#d+t)}#x(){let{recording:t,window:n}=this.store.state,[r,o]=n,i=Math.min(4e3,Math.max(1,Math.floor(
(this.#e.width-U)/2)));this.#a.style.height=`${Math.max(0,this.#o*this.#u+ue-this.#e.height)}px`,this.#i.request({recording:t,from:r,to:o,nodes:this.#S,columns:i}),
this.#r.request({recording:t,from:r,to:o,limit:xa})}#p(t){let[n,r]=this.store.state.window;return U+(t-n)/(r-n)*(this.#e.width-U)}#h(t){let[n,r]=this.store.state.
window;return n+(t-U)/(this.#e.width-U)*(r-n)}#w(t){let n=this.#f.get(t)??Number.NaN;return ue+(n-this.#d+.5)*this.#o}#g(){return{width:this.#e.width,height:this.#e.
height,laneHeight:this.#o,visible:this.#S,x:t=>this.#p(t),y:t=>this.#w(t)}}#C(){let t=this.#e.clear(),{width:n,height:r}=this.#e,{time:o,hover:i,run:s,recordings:a,
recording:l}=this.store.state,c=R();t.save(),t.beginPath(),t.rect(U,0,n-U,r),t.clip();let d=this.#g(),{state:m}=this.store;qo(t,d,m);let h=this.#n&&Oo(this.#n,this.#l);
h&&Ko(t,d,h),Ho(t,d,this.#l,s.end),this.#t&&Yo(t,d,this.#t,m),h&&Go(t,d,h,s),Xo(t,d,m);let p=Math.min(r,ue+this.#o*this.#u),g=a[l]?.fork;t.setLineDash([4,3]),g&&
this.#m(t,g.time,c.text,p),t.setLineDash([]),i!==null&&this.#m(t,i,c.faint,p),this.#m(t,o,c.accent,p),t.fillStyle=c.accent,t.beginPath();let f=this.#p(o);t.moveTo(
f-5,$e),t.lineTo(f+5,$e),t.lineTo(f,$e+8),t.fill(),t.restore(),Uo(t,d,m)}#m(t,n,r,o){t.strokeStyle=r,t.lineWidth=1.5,t.beginPath(),t.moveTo(this.#p(n),$e),t.lineTo(
this.#p(n),o),t.stroke()}#y(t,n){if(!this.#t?.whole)return null;let r=null,o=wa;for(let i of this.#t.events){let s=Math.abs(this.#p(i[5])-t);s<=o&&Math.abs(this.#w(
i[3])-n)<this.#o/2&&([r,o]=[i,s])}return r}#P(){let t=this.#e.canvas,n=!1;t.addEventListener("pointerdown",o=>{if(o.button!==0)return;if(o.offsetX<U){let s=this.#_(
o.offsetY);this.store.set({node:s===this.store.state.node?null:s});return}t.setPointerCapture(o.pointerId),n=!0,this.store.set({playing:!1});let i=this.#y(o.offsetX,
o.offsetY);i?this.cursor.visit(i[0]).catch(this.cursor.onError):this.cursor.scrub(this.#h(o.offsetX))}),t.addEventListener("pointermove",o=>{this.#s={x:o.offsetX,
y:o.offsetY},n&&o.movementX!==0&&this.cursor.scrub(this.#h(o.offsetX)),this.store.set({hover:o.offsetX<U?null:this.#h(o.offsetX)}),this.#k(o)});let r=()=>{n=!1};
t.addEventListener("pointerup",r),t.addEventListener("pointercancel",r),t.addEventListener("pointerleave",()=>{this.#s=null,this.tip.hidden=!0,this.store.set({hover:null})}),
t.addEventListener("dblclick",()=>this.cursor.window([0,this.store.state.run.end])),t.addEventListener("wheel",o=>this.#E(o),{passive:!1})}#E(t){let n=this.#o*this.#u+
ue>this.#e.height+1,[r,o]=this.store.state.window;if(Math.abs(t.deltaX)>Math.abs(t.deltaY)||t.shiftKey){let i=(t.deltaX||t.deltaY)/this.#e.width*(o-r);this.cursor.
window([r+i,o+i])}else{if(n&&!t.ctrlKey&&!t.metaKey&&!t.altKey)return;this.cursor.zoom(Math.exp(t.deltaY/400),this.#h(t.offsetX))}t.preventDefault()}#_(t){let n=this.#d+
Math.floor((t-ue)/this.#o);return t>ue?this.#c[n]??null:null}#k(t){let n=this.#s&&t.offsetX>U?this.#M(t.offsetX,t.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=
n;let r=Math.min(t.clientX+14,innerWidth-this.tip.offsetWidth-8);this.tip.style.transform=`translate(${r}px, ${t.clientY-this.tip.offsetHeight-12}px)`}#M(t,n){let{
run:r}=this.store.state,o=this.#y(t,n);if(o){let[g,f,b,v,y,_]=o,x=b>=0?` from ${D(r,b)}, latency ${T(_-y)}`:"";return`#${g} ${re(r.kinds[f]??"")}${x} \u2192 ${D(
r,v)}`}let i=this.#_(n),s=this.#h(t);for(let g of this.#l){let f=g.node===i&&jo(g,s,r.end);if(f)return`${D(r,i)}: ${f}`}let l=this.#n?.lanes.find(g=>g.node===i)?.
spans?.find(([g,f])=>s>=g&&s<f);if(!l||i===null)return"";let[c,d,m,h]=l,p=Dt(r,i,m,h);return`${D(r,i)}: ${p}, ${T(d-c)}`}};var Hn=[{title:"Four nodes train one model",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in fligh\
t to a neighbor.",selector:".graph",onEnter:({store:e,player:t})=>{e.set({node:null,chain:[],speed:Ue(e.state.run)}),e.state.playing||t.toggle()}},{title:"Strag\
glers",text:"Node 2 is slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",selector:"\
.graph",onEnter:({cursor:e})=>e.go("goto 24ms")},{title:"Timeline",text:"Each node has a lane: blue is compute time, yellow is waiting for another node, and gre\
en is latency. Drag to seek, scroll to zoom, or click an event to jump to it.",selector:".timeline",onEnter:({cursor:e,store:t})=>e.window([0,Math.min(t.state.run.
end,12*t.state.run.pace)])},{title:"Causal chain",text:"Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",selector:"\
.aside",onEnter:async({cursor:e})=>{await e.go("goto 100ms"),await e.why()}},{title:"Node inspector",text:"Click a node to inspect its parameters by layer, its \
pending messages, and its predictions on test images.",selector:".aside",onEnter:({store:e})=>e.set({chain:[],node:2})},{title:"Metrics",text:"The charts plot a\
ny recorded metrics over the whole run. Drag to select the range that the timeline shows.",selector:".charts",onEnter:({store:e})=>e.set({node:null})},{title:"F\
orking",text:"Press f to branch the run at the current event with new settings, such as a slower link or a node crash. The charts overlay both runs. Press ? for\
 all shortcuts.",selector:".aside"}];function Jo({store:e,cursor:t,player:n,end:r}){let{tour:o}=L(e,"tour"),i=o===null?void 0:Hn[o];if($(()=>{if(!i)return;Et("t\
oured","yes"),i.onEnter?.({store:e,cursor:t,player:n});let a=document.querySelector(i.selector);return a?.classList.add("tour-target"),()=>a?.classList.remove("\
tour-target")},[o]),o===null||!i)return null;let s=o===Hn.length-1;return u("section",{class:`tour ${i.selector===".aside"?"":"right"}`,role:"dialog","aria-labe\
l":"Tour","aria-live":"polite",children:[u("p",{class:"muted",children:[o+1," of ",Hn.length]}),u("h2",{children:i.title}),u("p",{children:i.text}),u("p",{children:[
o>0&&u("button",{type:"button",onClick:()=>e.set({tour:o-1}),children:"Back"})," ",u("button",{type:"button",class:"play",onClick:()=>s?r():e.set({tour:o+1}),children:s?
"Done":"Next"})," ",!s&&u("button",{type:"button",class:"plain",onClick:r,children:"Skip"})]})]})}var _a=250,ka=50;function Qo(e,t,n){let r=e.state===1,o=m=>r||e.metrics.includes(m??"")?m:void 0,i=[...new Set(n.metrics)].filter(m=>o(m)||m.startsWith(Y)),{window:s,
speed:a}=Ge(e),{from:l,to:c}=n,d=l!==void 0&&c!==void 0&&c>l;return{recording:t,run:e,following:r&&n.event===void 0,grouped:e.nodes.length>_a,population:ie(e)&&
e.nodes.length>ka,cohort:null,event:Math.min(Math.max(n.event??0,e.first-1),e.first+e.events-1),time:0,playing:!1,speed:a,window:d?[l,c]:s,node:n.node!==void 0&&
n.node>=0&&n.node<e.nodes.length?n.node:null,chain:[],metrics:i.length>0?i:Ke(e),colorMetric:o(n.colorMetric)??"",moment:null,error:""}}function Zo({window:e,node:t,
metrics:n,colorMetric:r}){let[o,i]=e;return{from:o,to:i,metrics:n,colorMetric:r,...t===null?{}:{node:t}}}function Sa({recordings:e,recording:t},n){let[r,o]=[e[t]?.
fork,e[n]?.fork];return r?.parent===n?r.event:o?.parent===t?o.event:r&&r.parent!==null&&r.parent===o?.parent?Math.min(r.event,o.event):0}function Z(e,t,n="div"){
let r=document.createElement(n);return r.className=e,t.append(r),r}async function Ca(){gr();let e=Po(),t=()=>M("recordings",{}),{recordings:n,can:r}=await t(),o=Math.
min(Math.max(e.recording??0,0),n.length-1),i=await M("run",{recording:o}),s=new wt({recordings:n,capabilities:r,revision:0,commands:0,connected:!0,hover:null,arrows:!0,
edges:"bytes",pinned:null,expanded:!1,help:!1,breakdown:!1,forking:!1,tour:null,...Qo(i,o,e)}),a=new Kt(s),l=new rn(s,a),c=new _t(s,a);Xr(s,a);let d=async(B,K={})=>{
try{s.set({playing:!1});let N=await M("run",{recording:B});s.set({recordings:(await t()).recordings,...Qo(N,B,K)}),a.refresh()}catch(N){a.onError(N)}},m=async B=>{
let{state:K}=s,N=K.event<=Sa(K,B);await d(B,{...Zo(K),...N?{event:K.event}:{}}),s.state.recording===B&&(s.set({speed:K.speed,following:!1}),N?s.set({time:K.time}):
a.scrub(K.time))},h=null,p=async()=>{s.set({help:!1,playing:!1,expanded:!1});try{let{recording:B}=await M("tour",{});h=s.state.recording,await d(B),s.set({tour:0})}catch(B){
a.onError(B)}},g=()=>{s.set({tour:null,playing:!1}),h!==null&&d(h),h=null},f=document.body,b=()=>{document.title=`${s.state.run.name} \u2013 CaPS`};b(),s.subscribe(
b);let v=Z("top",f),y=Z("stage",f,"main"),_=Z("network",y),x=Z("legend-container",_),w=Z("graph",_),k=Z("population",_),S=Z("splitter",y),P=Z("charts",y),j=Z("a\
side",y,"aside"),A=Z("splitter",f),G=Z("middle",f),W=Z("timeline",f),O=Z("tip",f),ve=Z("help",f);O.hidden=!0,On(S,P,"width","--charts-width"),On(A,W,"height","-\
-timeline-height");let lt=()=>{f.classList.toggle("expanded",s.state.expanded),f.classList.toggle("with-population",s.state.population)};lt(),s.subscribe(lt);let an=r.
tour&&Xe("toured")===void 0;if(de(u(Rr,{store:s,cursor:a,open:B=>{m(B)},tour:an?()=>{p()}:null}),v),de(u(Lr,{store:s}),x),de(u(Vo,{store:s,cursor:a}),k),de(u(Nr,
{store:s,cursor:a,player:l}),G),de(u(Kr,{store:s,cursor:a}),P),de(u(F,{children:[u(So,{store:s,tour:()=>{p()}}),u(Dr,{store:s}),u(Zr,{store:s,open:async(B,K)=>{
let{speed:N}=s.state;await d(B,Zo(s.state)),s.set({speed:N}),await c.seekWhenAvailable(K)}}),u(Jo,{store:s,cursor:a,player:l,end:g})]}),ve),de(u(F,{children:[u(
"div",{class:"cards",children:[u(Fo,{store:s,cursor:a,player:l}),u(eo,{store:s,cursor:a,player:l})]}),u(Mo,{store:s,cursor:a,switchTo:m})]}),j),new tn(w,s,a,l),
new sn(W,O,s,a),To(s,a,l,g),Eo(s),i.events!==0){if(a.refresh(),i.name==="tour"&&Xe("toured")===void 0)return s.set({tour:0});e.event!==void 0&&await a.go(e.event<
i.first?"goto start":`goto ${e.event}`)}}Ca().catch(e=>{Z("failed",document.body,"p").textContent=e.message});})();
